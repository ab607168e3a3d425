package dev.sluice.plane.xdp.growth;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.options.Compatibility;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.PlaneSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * How large a plane is made for a configuration, and what else is decided when it is made.
 *
 * @param ipvsOrder schedulers go through servers in the kernel's order
 * @param udpIsInactive connections without a state do not count as active
 * @param connections entries of the connection table; 0: as many as it needs
 * @param spec how many services, servers and slots there are
 */
record Sizing(boolean ipvsOrder, boolean udpIsInactive, int connections, PlaneSpec spec) {
  /** Nearly everybody's: a plane takes 40 MB with it. */
  private static final PlaneSize FIRST =
      new PlaneSize(1 << 19, (1 << 9) - 1, (1 << 11) - 1, 1 << 17);

  private static final int LEAST = 1 << 16;
  private static final int MOST = 1 << 22;

  /** One entry for so many bytes of memory: a million with 8 GiB. */
  private static final int BYTES_PER_ENTRY = 8192;

  /** One real server for so many: 131,071 with 8 GiB. */
  private static final int BYTES_PER_REAL = 65536;

  private static final int LEAST_REALS = (1 << 14) - 1;
  private static final int MOST_REALS = (1 << 17) - 1;

  /** One slot in a schedule, of four bytes, for so many: four million with 8 GiB. */
  private static final int BYTES_PER_SLOT = 2048;

  private static final int LEAST_SLOTS = 1 << 20;
  private static final int MOST_SLOTS = 1 << 22;

  /** Reads the sizes from the configuration. */
  static Sizing of(PlaneSpec spec) {
    boolean order = false;
    boolean udp = false;
    int connections = 0;
    for (LvsSetting s : spec.settings()) {
      switch (s.name()) {
        case "ipvs_order" -> order = s.value() != 0;
        case "udp_is_inactive" -> udp = s.value() != 0;
        case "connections" -> connections = s.value();
        default -> {
          // Can change while the plane runs.
        }
      }
    }
    return new Sizing(order, udp, connections, spec);
  }

  /** Whether a running plane could become the other one: sizes can change, the rest cannot. */
  boolean isReachableFrom(Sizing other) {
    return ipvsOrder == other.ipvsOrder && udpIsInactive == other.udpIsInactive;
  }

  /** This size, with what cannot change as the other one has it. */
  Sizing within(Sizing other) {
    return new Sizing(other.ipvsOrder, other.udpIsInactive, connections, spec);
  }

  /**
   * The room that a plane has at the beginning: twice as many servers as there are, as those that a
   * reload replaces are remembered for a while.
   */
  PlaneSize least() {
    PlaneSize most = most();
    return new PlaneSize(
        Math.min(connections == 0 ? FIRST.connections() : connections, most.connections()),
        Math.min(Math.max(2 * spec.services(), FIRST.services()), most.services()),
        Math.min(Math.max(2 * spec.reals(), FIRST.reals()), most.reals()),
        Math.min(Math.max(2 * spec.slots(), FIRST.slots()), most.slots()),
        spec.fullNat(),
        spec.ipv6());
  }

  /** The most room that a plane may get, by the machine's memory. */
  PlaneSize most() {
    long memory = memoryBytes("MemTotal");
    int mostReals =
        Math.max(2 * spec.reals(), Math.clamp(memory / BYTES_PER_REAL, LEAST_REALS, MOST_REALS));
    int mostSlots =
        Math.max(2 * spec.slots(), Math.clamp(memory / BYTES_PER_SLOT, LEAST_SLOTS, MOST_SLOTS));
    return new PlaneSize(
        connections == 0 ? byMemory(memory) : connections,
        Options.MOST_SERVICES,
        Math.min(Options.MOST_REALS, mostReals),
        mostSlots,
        /* fullNat= */ true,
        /* ipv6= */ true);
  }

  /** The options of a plane of this size. */
  Options over(Options plain, PlaneSize size) {
    return plain
        .withTables(size.connections(), Math.max(LEAST / 4, size.connections() / 4))
        .withLimits(size.services(), size.reals(), size.slots(), plain.ringPicks())
        .withFullNat(size.fullNat())
        .withIpv6(size.ipv6())
        .withCompatibility(new Compatibility(ipvsOrder, udpIsInactive, IpvsSysctls.SLUICE));
  }

  /** Entries for a machine with so much memory. */
  static int byMemory(long bytes) {
    long entries = Long.highestOneBit(Math.max(1, bytes / BYTES_PER_ENTRY));
    return Math.clamp(entries, LEAST, MOST);
  }

  /** A line of the kernel's {@code meminfo}. */
  static long memoryBytes(String name) {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/meminfo"))) {
        if (line.startsWith(name + ":")) {
          return Long.parseLong(line.replaceAll("[^0-9]", "")) * 1024;
        }
      }
    } catch (IOException e) {
      // Then as for a machine of 8 GiB.
    }
    return 8L << 30;
  }
}
