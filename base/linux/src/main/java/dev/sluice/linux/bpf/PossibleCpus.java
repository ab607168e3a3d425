package dev.sluice.linux.bpf;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The number of processors that there may ever be, as the kernel counts them for per-CPU maps.
 * libbpf would say so, too, but taking over a plane needs nothing else of it.
 */
final class PossibleCpus {
  static final int COUNT = read();

  private PossibleCpus() {}

  private static int read() {
    Path file = Path.of("/sys/devices/system/cpu/possible");
    try {
      return count(Files.readString(file).strip());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  /** The number of processors in a list such as {@code 0-3,8}. */
  static int count(String list) {
    int count = 0;
    for (String range : list.split(",", -1)) {
      int dash = range.indexOf('-');
      int last = Integer.parseInt(range.substring(dash + 1));
      count += dash < 0 ? 1 : last - Integer.parseInt(range.substring(0, dash)) + 1;
    }
    return count;
  }
}
