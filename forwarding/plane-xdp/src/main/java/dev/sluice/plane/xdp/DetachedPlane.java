package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.plane.xdp.layout.DeviceTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.ConnectionDirtyBits;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.route.Hop;
import dev.sluice.plane.xdp.service.RealServerRecords;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.List;

/**
 * An {@link XdpPlane} for tests and benchmarks that is attached to no network device. Packets reach
 * its BPF programs through the kernel's test run ({@code BPF_PROG_TEST_RUN}), usually from a {@link
 * PacketSender}.
 *
 * <p>A test run presents each packet as if it had arrived on the loopback device, whose MAC address
 * is all zeros. Every real server gets a fake next hop, so no routes or neighbors are needed. All
 * work, including the sweeps that expire connections, runs on the caller's thread. The class is not
 * part of the product's jar.
 */
public final class DetachedPlane implements AutoCloseable {
  private static final MacAddress SOURCE_MAC = new MacAddress(0x02aa00000001L);

  /** The interface index of the nonexistent device through which the real servers are reached. */
  private static final int SERVER_IFINDEX = 77;

  /**
   * The limit for {@link #sweepUntilStable}. A table of eight million entries needs far fewer
   * sweeps.
   */
  private static final int MAX_SWEEPS = 1000;

  /** The number of consecutive sweeps that rebuild both Bloom filters of the connection table. */
  private static final int STABLE_SWEEPS = 5;

  private final XdpPlane plane;

  private DetachedPlane(XdpPlane plane) {
    this.plane = plane;
  }

  /** Loads the BPF programs for a plane that is not pinned and uses the kernel's clock. */
  public static DetachedPlane open(PlaneOptions options) {
    return open(
        options,
        new XdpPlane.Environment(
            /* pinned= */ false, /* attached= */ false, /* testClock= */ false));
  }

  /** Loads the BPF programs for a plane whose time is set by {@link #setClock}. */
  public static DetachedPlane withTestClock(PlaneOptions options) {
    return open(
        options,
        new XdpPlane.Environment(
            /* pinned= */ false, /* attached= */ false, /* testClock= */ true));
  }

  /**
   * Loads the BPF programs for a plane that is pinned in the BPF file system. A second plane with
   * the same options adopts the tables of the first. Call {@link XdpPlane#remove} to remove the
   * pins.
   */
  public static DetachedPlane pinned(PlaneOptions options) {
    return open(
        options,
        new XdpPlane.Environment(
            /* pinned= */ true, /* attached= */ false, /* testClock= */ false));
  }

  static DetachedPlane open(PlaneOptions options, XdpPlane.Environment environment) {
    return of(XdpPlaneOpener.open(options, environment));
  }

  static DetachedPlane of(XdpPlane plane) {
    DeviceTable devices = new DeviceTable(plane.maps().devices);
    try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
      for (Link link : netlink.links()) {
        MacAddress mac = link.mac();
        devices.write(link.index(), mac == null ? new MacAddress(0) : mac, Layout.DEVICE_XMIT);
      }
    }
    devices.write(SERVER_IFINDEX, SOURCE_MAC, Layout.DEVICE_XMIT);
    return new DetachedPlane(plane);
  }

  /**
   * Applies a service table, and gives each real server the MAC address 02:00:00:00:00:NN, where NN
   * is the last byte of its IP address.
   */
  public void apply(ServiceTable table) {
    var _ = plane.apply(table);
    writeFakeNextHops();
  }

  /**
   * Runs the sweep, which the daemon runs once per second, until the connection table and its Bloom
   * filters have the right size.
   */
  public void sweepUntilStable() {
    int stableSweeps = 0;
    for (int i = 0; i < MAX_SWEEPS && stableSweeps < STABLE_SWEEPS; i++) {
      plane.tick();
      // The upper half of sets_in_use holds the table's former size during a resize, and is 0
      // otherwise.
      boolean resizing = plane.maps().config.get(JAVA_LONG, Layout.Config.SETS_IN_USE) >>> 32 != 0;
      stableSweeps = resizing ? 0 : stableSweeps + 1;
    }
    if (stableSweeps < STABLE_SWEEPS) {
      throw new IllegalStateException("the table of connections is still being moved");
    }
    writeFakeNextHops();
  }

  void writeFakeNextHops() {
    RealServerRecords records = new RealServerRecords(plane.maps().reals);
    int features = plane.maps().config.get(JAVA_INT, Layout.Config.FEATURES);
    records.fastPathEnabled((features & Layout.NO_FAST_PATH) == 0);
    for (int real = 1; real < records.limit(); real++) {
      if ((records.flags(real) & Layout.REAL_USED) != 0) {
        InetAddress address = records.key(real).address();
        byte[] bytes = address.getAddress();
        int lastByte = bytes[bytes.length - 1] & 0xff;
        records.writeHop(
            real,
            new Hop(
                false,
                SERVER_IFINDEX,
                address,
                new MacAddress(0x020000000000L | lastByte),
                SOURCE_MAC));
      }
    }
  }

  /**
   * Deletes all connections and picks new hash secrets, so that each client maps to another
   * location in the table, as in a new plane. Do not sweep afterwards, because the sweep still uses
   * the previous secrets.
   */
  public void resetConnections() {
    PlaneMaps maps = plane.maps();
    for (MemorySegment table :
        List.of(
            maps.connections,
            maps.halfOpenConnections,
            maps.connectionFilters,
            maps.loads,
            maps.perCpuSlots)) {
      table.fill((byte) 0);
    }
    maps.config.set(JAVA_LONG, Layout.Config.OVERFLOW, 0);
    maps.randomizeHashSecrets();
  }

  /**
   * Sets whether the BPF programs flag changed connections, as they do for connection sync. From
   * then on they also keep stamps.
   */
  public void setChangeFlagging(boolean enabled) {
    if (enabled) {
      plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), List.of()));
      plane.maps().changeFlags.start(ConnectionDirtyBits.QUIET_SECONDS * Jiffies.perSecond());
    } else {
      plane.maps().changeFlags.stop();
    }
  }

  /**
   * Clears the change flags, as a round of connection sync does, and returns how many entries were
   * flagged.
   */
  public int drainChangeFlags() {
    int[] count = {0};
    plane.maps().changeFlags.drain((_, _, _) -> count[0]++);
    return count[0];
  }

  /** Picks up changes of the kernel's routes, as the daemon does each second, but runs no sweep. */
  public void refreshNetwork() {
    plane.tickNetwork();
    writeFakeNextHops();
  }

  /** Sets the time in seconds. Only a plane from {@link #withTestClock} uses that time. */
  public void setClock(double seconds) {
    plane.setClock(seconds);
  }

  public XdpPlane plane() {
    return plane;
  }

  /** Returns the entry program for the XDP hook. */
  public BpfProgram xdp() {
    return plane.maps().program("sluice_xdp");
  }

  /** Returns the entry program for the tc hook. */
  public BpfProgram tc() {
    return plane.maps().program("sluice_tc");
  }

  /** Returns the number of packets that have been forwarded to real servers. */
  public long forwardedPackets() {
    return plane.status().verdicts().getOrDefault(Verdict.FORWARDED.label(), 0L);
  }

  /** Returns the number of connections that have been opened, over all services. */
  public long openedConnections() {
    return plane.counters().stream().mapToLong(s -> s.counters().connections()).sum();
  }

  /** Returns the sum of the active and inactive connection counters of all real servers. */
  public long currentConnections() {
    return plane.counters().stream()
        .flatMap(service -> service.reals().stream())
        .mapToLong(real -> real.active() + real.inactive())
        .sum();
  }

  @Override
  public void close() {
    plane.close();
  }
}
