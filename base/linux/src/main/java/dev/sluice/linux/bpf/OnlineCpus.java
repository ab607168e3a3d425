package dev.sluice.linux.bpf;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads from sysfs which CPUs are online, regardless of this process's CPU affinity or cgroup. BPF
 * programs can run on any of them, so the data plane sizes its per-CPU data by this number.
 */
public final class OnlineCpus {
  private OnlineCpus() {}

  /** The highest number of an online processor, plus one. */
  public static int limit() {
    try {
      String list = Files.readString(Path.of("/sys/devices/system/cpu/online")).strip();
      int last = Math.max(list.lastIndexOf('-'), list.lastIndexOf(',')) + 1;
      return Integer.parseInt(list.substring(last)) + 1;
    } catch (IOException | NumberFormatException _) {
      return Runtime.getRuntime().availableProcessors();
    }
  }
}
