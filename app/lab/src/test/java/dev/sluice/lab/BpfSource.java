package dev.sluice.lab;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** BPF programs that scenarios need of others, compiled when they are. */
final class BpfSource {
  private BpfSource() {}

  /**
   * The object compiled from {@code NAME.bpf.c}, which lies with this class, in the lab's folder.
   */
  static Path compile(Lab lab, String name) {
    Requirements.tool("clang", "clang");
    Path folder = lab.folder("bpf");
    Path source = folder.resolve(name + ".bpf.c");
    Path object = folder.resolve(name + ".o");
    if (Files.exists(object)) {
      return object;
    }
    try (InputStream text = BpfSource.class.getResourceAsStream(name + ".bpf.c")) {
      if (text == null) {
        throw new LabException("there is no " + name + ".bpf.c in the folder of BpfSource");
      }
      Files.write(source, text.readAllBytes());
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(source, e.getMessage()));
    }
    // The headers of asm/ lie in a folder named by the architecture.
    String machine = Command.run(List.of("uname", "-m")).orThrow().strip();
    Command.run(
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
    return object;
  }
}
