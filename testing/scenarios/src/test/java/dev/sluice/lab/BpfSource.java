package dev.sluice.lab;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** BPF programs that scenarios need of others, compiled when they are. */
final class BpfSource {
  /** The objects by name: clang runs once for all scenarios. */
  private static final Map<String, byte[]> COMPILED = new ConcurrentHashMap<>();

  private BpfSource() {}

  /**
   * The object compiled from {@code NAME.bpf.c}, which lies with this class, in the lab's folder.
   */
  static Path compile(Lab lab, String name) {
    Requirements.tool("clang", "clang");
    Path object = lab.folder("bpf").resolve(name + ".o");
    try {
      return Files.write(object, COMPILED.computeIfAbsent(name, _ -> clang(name, object)));
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(object, e.getMessage()));
    }
  }

  private static byte[] clang(String name, Path object) {
    Path source = object.resolveSibling(name + ".bpf.c");
    try (InputStream text = BpfSource.class.getResourceAsStream(name + ".bpf.c")) {
      if (text == null) {
        throw new LabException("there is no " + name + ".bpf.c in the folder of BpfSource");
      }
      Files.write(source, text.readAllBytes());
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(source, e.getMessage()));
    }
    // The headers of asm/ lie in a folder named by the architecture.
    String machine = ExternalCommand.run(List.of("uname", "-m")).orThrow().strip();
    ExternalCommand.run(
            List.of(
                "clang",
                "-g",
                "-O2",
                "-target",
                "bpf",
                "-I/usr/include/" + machine + "-linux-gnu",
                "-c",
                source.toString(),
                "-o",
                object.toString()))
        .orThrow();
    try {
      return Files.readAllBytes(object);
    } catch (IOException e) {
      throw new LabException("cannot read %s: %s".formatted(object, e.getMessage()));
    }
  }
}
