package dev.sluice.plane.xdp.maps;

import dev.sluice.linux.bpf.BpfSpec;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The compiled programs in the jar. */
public final class BpfObjects {
  private static final String FOLDER = "/dev/sluice/plane/xdp/bpf/";

  private BpfObjects() {}

  /**
   * A compiled object.
   *
   * @param name {@code sluice_xdp}, {@code sluice_tc}, or one of the benchmark's
   * @throws IllegalStateException when the build did not make it
   */
  public static BpfSpec spec(String name) {
    return BpfSpec.of(name, read(name, ".bpf.o"));
  }

  /** The SHA-256 of a compiled object in hexadecimal digits, as the build stored it. */
  static String digest(String name) {
    return new String(read(name, ".sha256"), StandardCharsets.US_ASCII).strip();
  }

  private static byte[] read(String name, String ending) {
    try (InputStream in = BpfObjects.class.getResourceAsStream(FOLDER + name + ending)) {
      if (in == null) {
        throw new IllegalStateException(
            "the build has no BPF object "
                + name
                + "; './dev build' compiles the programs for all processors and kernels");
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the BPF object " + name, e);
    }
  }
}
