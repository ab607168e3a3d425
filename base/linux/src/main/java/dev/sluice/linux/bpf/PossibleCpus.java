package dev.sluice.linux.bpf;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The number of possible CPUs, including offline ones, which is how many values each element of a
 * per-CPU map has. It is read from sysfs rather than from libbpf, so that a restarted daemon can
 * adopt a running data plane without loading that library.
 */
final class PossibleCpus {
  /** 0 until it has been read. The JVM would never repeat a static initializer that has failed. */
  private static volatile int cached;

  private PossibleCpus() {}

  static int get() {
    int cpus = cached;
    if (cpus == 0) {
      cpus = read();
      cached = cpus;
    }
    return cpus;
  }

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
