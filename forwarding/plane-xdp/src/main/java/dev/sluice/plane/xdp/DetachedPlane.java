package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.layout.XdpDevices;
import dev.sluice.plane.xdp.maps.ChangeFlags;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.route.NextHops;
import dev.sluice.plane.xdp.service.RealServerRecords;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.List;

/**
 * A plane without devices and pins, for the kernel's test-run: its device is lo, whose MAC is all
 * zeros, and every real server has a made-up next hop.
 */
public final class DetachedPlane implements AutoCloseable {
  private static final MacAddress SOURCE = new MacAddress(0x02aa00000001L);

  /** A device towards the servers, that is not there. */
  private static final int SERVERS = 77;

  /** Far more than a table of eight million needs. */
  private static final int SWEEPS = 1000;

  /** So many sweeps renew both filters. */
  private static final int CALM_SWEEPS = 5;

  private final XdpPlane plane;

  private DetachedPlane(XdpPlane plane) {
    this.plane = plane;
  }

  /** Loads the programs. */
  public static DetachedPlane open(Options options) {
    return open(
        options,
        new XdpPlane.Setting(/* pinned= */ false, /* attached= */ false, /* testClock= */ false));
  }

  /** Loads the programs for a plane whose time is set by {@link #setClock}. */
  public static DetachedPlane withClock(Options options) {
    return open(
        options,
        new XdpPlane.Setting(/* pinned= */ false, /* attached= */ false, /* testClock= */ true));
  }

  /**
   * Loads the programs for a pinned plane: a second one takes over the first one's tables. {@link
   * XdpPlane#remove} ends it.
   */
  public static DetachedPlane pinned(Options options) {
    return open(
        options,
        new XdpPlane.Setting(/* pinned= */ true, /* attached= */ false, /* testClock= */ false));
  }

  static DetachedPlane open(Options options, XdpPlane.Setting setting) {
    return of(XdpPlane.open(options, setting));
  }

  static DetachedPlane of(XdpPlane plane) {
    XdpDevices devices = new XdpDevices(plane.maps().devices);
    try (RouteNetlink netlink = RouteNetlink.open()) {
      for (Link link : netlink.links()) {
        MacAddress mac = link.mac();
        devices.write(link.index(), mac == null ? new MacAddress(0) : mac, Layout.DEVICE_XMIT);
      }
    }
    devices.write(SERVERS, SOURCE, Layout.DEVICE_XMIT);
    return new DetachedPlane(plane);
  }

  /** Applies a table, and sends every server's packets to 02:00:00:00:00:NN, its last byte. */
  public void apply(ServiceTable table) {
    var _ = plane.apply(table);
    resolve();
  }

  /**
   * Sweeps as the daemon does once a second, until the connection table and its filters have the
   * right size.
   */
  public void settle() {
    int calm = 0;
    for (int i = 0; i < SWEEPS && calm < CALM_SWEEPS; i++) {
      plane.tick();
      boolean moving = plane.maps().config.get(JAVA_LONG, Layout.Config.SETS_IN_USE) >>> 32 != 0;
      calm = moving ? 0 : calm + 1;
    }
    if (calm < CALM_SWEEPS) {
      throw new IllegalStateException("the table of connections is still being moved");
    }
    resolve();
  }

  private void resolve() {
    RealServerRecords lines = new RealServerRecords(plane.maps().reals);
    int features = plane.maps().config.get(JAVA_INT, Layout.Config.FEATURES);
    lines.fastPath((features & Layout.NO_FAST_PATH) == 0);
    for (int r = 1; r < lines.limit(); r++) {
      if ((lines.flags(r) & Layout.REAL_USED) != 0) {
        InetAddress address = lines.key(r).address();
        byte[] bytes = address.getAddress();
        int last = bytes[bytes.length - 1] & 0xff;
        lines.hop(
            r,
            new NextHops.Hop(
                false, SERVERS, address, new MacAddress(0x020000000000L | last), SOURCE));
      }
    }
  }

  /**
   * Forgets all connections, and draws another place for each client, as a new plane has it. Not to
   * be swept afterwards: the sweep knows the places of before.
   */
  public void renew() {
    PlaneMaps maps = plane.maps();
    for (MemorySegment table :
        List.of(maps.connections, maps.embryos, maps.presence, maps.loads, maps.owns)) {
      table.fill((byte) 0);
    }
    maps.config.set(JAVA_LONG, Layout.Config.OVERFLOW, 0);
    maps.drawFactors();
  }

  /** Has the programs flag changed connections, as they do for connection sync, or stops that. */
  public void flagChanges(boolean on) {
    if (on) {
      plane.maps().changes.start(ChangeFlags.QUIET_SECONDS * Jiffies.perSecond());
    } else {
      plane.maps().changes.stop();
    }
  }

  /** Clears those flags, as a round of connection sync does; returns how many there were. */
  public int takeChanges() {
    int[] count = {0};
    plane.maps().changes.drain((_, _, _) -> count[0]++);
    return count[0];
  }

  /** Follows the kernel's routes as the daemon does each second, but without a sweep. */
  public void followNetwork() {
    plane.tickNetwork();
    resolve();
  }

  /** The time in seconds, where it is ours. */
  public void setClock(double seconds) {
    plane.setClock(seconds);
  }

  /** The plane itself. */
  public XdpPlane plane() {
    return plane;
  }

  /** The XDP program. */
  public BpfProgram xdp() {
    return plane.maps().program("sluice_xdp");
  }

  /** The tc program. */
  public BpfProgram tc() {
    return plane.maps().program("sluice_tc");
  }

  /** Packets that went to a server, so far. */
  public long forwarded() {
    return plane.status().verdicts().getOrDefault(Verdict.FORWARDED.label(), 0L);
  }

  /** Connections that were opened, so far. */
  public long opened() {
    return plane.counters().stream().mapToLong(s -> s.counters().connections()).sum();
  }

  /** How many connections its servers have, by their own counts. */
  public long connections() {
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
