package dev.sluice.plane.xdp.growth;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.options.IpvsCompatibility;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.PlaneSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The settings of a configuration that determine how a plane, that is the set of BPF programs and
 * maps that forward packets, is created: the size at which it starts ({@link #minSize}), the size
 * to which it may grow ({@link #maxSize}), and two IPVS compatibility settings that stay fixed
 * until the daemon restarts. {@link XdpPlaneFactory} and {@link GrowingPlane} use it.
 *
 * @param ipvsOrder whether schedulers go through the servers in the same order as the kernel's IPVS
 * @param udpIsInactive whether connections without a state, such as UDP flows, count as inactive
 * @param connections the configured capacity of the connection table, or 0 to let it grow as needed
 * @param spec the numbers of services, servers and schedule slots in the configuration
 */
record PlaneSizing(boolean ipvsOrder, boolean udpIsInactive, int connections, PlaneSpec spec) {
  /**
   * The default size, which is enough for nearly all sites: 524,288 connections, 511 services,
   * 2,047 real servers and 131,072 schedule slots. Such a plane takes 40 MB.
   */
  private static final PlaneSize INITIAL_SIZE =
      new PlaneSize(1 << 19, (1 << 9) - 1, (1 << 11) - 1, 1 << 17);

  private static final int MIN_CONNECTIONS = 1 << 16;
  private static final int MAX_CONNECTIONS = 1 << 22;

  /**
   * The plane may grow to one connection entry for every this many bytes of the host's memory. A
   * host with 8 GiB thus gets up to a million entries.
   */
  private static final int BYTES_PER_ENTRY = 8192;

  /**
   * The plane may grow to one real server for every this many bytes of the host's memory. A host
   * with 8 GiB thus gets up to 131,071 servers.
   */
  private static final int BYTES_PER_REAL = 65536;

  private static final int MIN_REALS = (1 << 14) - 1;
  private static final int MAX_REALS = (1 << 17) - 1;

  /**
   * The plane may grow to one four-byte schedule slot for every this many bytes of the host's
   * memory. A host with 8 GiB thus gets up to four million slots.
   */
  private static final int BYTES_PER_SLOT = 2048;

  private static final int MIN_SLOTS = 1 << 20;
  private static final int MAX_SLOTS = 1 << 22;

  /** Reads the relevant settings from the configuration. */
  static PlaneSizing of(PlaneSpec spec) {
    boolean order = false;
    boolean udp = false;
    int connections = 0;
    for (LvsSetting setting : spec.settings()) {
      switch (setting.name()) {
        case "ipvs_order" -> order = setting.value() != 0;
        case "udp_is_inactive" -> udp = setting.value() != 0;
        case "connections" -> connections = setting.value();
        default -> {
          // All other settings can change while the plane runs.
        }
      }
    }
    return new PlaneSizing(order, udp, connections, spec);
  }

  /**
   * Returns whether a plane that runs with the other sizing can take on this one. Sizes can change,
   * but {@code ipvsOrder} and {@code udpIsInactive} cannot.
   */
  boolean hasSameFixedSettings(PlaneSizing other) {
    return ipvsOrder == other.ipvsOrder && udpIsInactive == other.udpIsInactive;
  }

  /**
   * Returns these sizes, combined with the other sizing's values for the settings that cannot
   * change.
   */
  PlaneSizing withFixedSettingsOf(PlaneSizing other) {
    return new PlaneSizing(other.ipvsOrder, other.udpIsInactive, connections, spec);
  }

  /**
   * Returns the size at which a new plane starts. It has capacity for twice the configured services
   * and servers, because those that a reload replaces keep their slots for a while.
   */
  PlaneSize minSize() {
    PlaneSize limit = maxSize();
    return new PlaneSize(
        Math.min(connections == 0 ? INITIAL_SIZE.connections() : connections, limit.connections()),
        Math.min(Math.max(2 * spec.services(), INITIAL_SIZE.services()), limit.services()),
        Math.min(Math.max(2 * spec.reals(), INITIAL_SIZE.reals()), limit.reals()),
        Math.min(Math.max(2 * spec.slots(), INITIAL_SIZE.slots()), limit.slots()),
        spec.fullNat(),
        spec.ipv6());
  }

  /** Returns the largest size to which the plane may grow, which depends on the host's memory. */
  PlaneSize maxSize() {
    long memory = memoryBytes("MemTotal");
    int maxReals =
        Math.max(2 * spec.reals(), Math.clamp(memory / BYTES_PER_REAL, MIN_REALS, MAX_REALS));
    int maxSlots =
        Math.max(2 * spec.slots(), Math.clamp(memory / BYTES_PER_SLOT, MIN_SLOTS, MAX_SLOTS));
    return new PlaneSize(
        connections == 0 ? connectionsForMemory(memory) : connections,
        PlaneOptions.MAX_SERVICES,
        Math.min(PlaneOptions.MAX_REALS, maxReals),
        maxSlots,
        /* fullNat= */ true,
        /* ipv6= */ true);
  }

  /** Returns the base options with the given size and the compatibility settings of this sizing. */
  PlaneOptions toOptions(PlaneOptions baseOptions, PlaneSize size) {
    return baseOptions
        .withTables(size.connections(), Math.max(MIN_CONNECTIONS / 4, size.connections() / 4))
        .withLimits(size.services(), size.reals(), size.slots(), baseOptions.maxSequenceLength())
        .withFullNat(size.fullNat())
        .withIpv6(size.ipv6())
        .withCompatibility(new IpvsCompatibility(ipvsOrder, udpIsInactive, IpvsSysctls.SLUICE));
  }

  /** Returns the maximum capacity of the connection table for a host with this much memory. */
  static int connectionsForMemory(long bytes) {
    long entries = Long.highestOneBit(Math.max(1, bytes / BYTES_PER_ENTRY));
    return Math.clamp(entries, MIN_CONNECTIONS, MAX_CONNECTIONS);
  }

  /** Returns a value of {@code /proc/meminfo}, such as {@code MemTotal}, in bytes. */
  static long memoryBytes(String name) {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/meminfo"))) {
        if (line.startsWith(name + ":")) {
          return Long.parseLong(line.replaceAll("[^0-9]", "")) * 1024;
        }
      }
    } catch (IOException e) {
      // Assume a host with 8 GiB.
    }
    return 8L << 30;
  }
}
