package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Reads the effective Linux capabilities (capabilities(7)) of the calling thread from /proc.
 * Callers use it to find a missing privilege, such as CAP_NET_ADMIN, before the kernel refuses an
 * operation.
 */
public final class Capabilities {
  private static final String EFFECTIVE = "CapEff:";
  private static final Path STATUS = Path.of("/proc/thread-self/status");

  private Capabilities() {}

  /** Returns whether the calling thread has the capability. Returns false if /proc is missing. */
  public static boolean has(Capability capability) {
    return capability.in(effective());
  }

  /**
   * Returns whether the calling thread certainly lacks the capability. Like {@link #has}, it
   * returns false if /proc is missing.
   */
  public static boolean lacks(Capability capability) {
    return Files.isReadable(STATUS) && !has(capability);
  }

  /** Returns the values of {@link Capability} that the calling thread has. */
  public static Set<Capability> all() {
    long set = effective();
    EnumSet<Capability> all = EnumSet.noneOf(Capability.class);
    for (Capability capability : Capability.values()) {
      if (capability.in(set)) {
        all.add(capability);
      }
    }
    return all;
  }

  private static long effective() {
    try {
      return effective(Files.readAllLines(STATUS));
    } catch (IOException e) {
      return 0; // Without /proc the set is unknown. The kernel still refuses what is not permitted.
    }
  }

  /**
   * Parses the capability mask from the lines of /proc/PID/status. Returns 0 if the line is
   * missing.
   */
  static long effective(List<String> status) {
    for (String line : status) {
      if (line.startsWith(EFFECTIVE)) {
        return Long.parseUnsignedLong(line.substring(EFFECTIVE.length()).strip(), 16);
      }
    }
    return 0;
  }
}
