package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.options.IpvsCompatibility;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.XdpMode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whoever takes over goes on with the same local ports, or the servers would refuse. */
@Tag("xdp")
@Lane.Apart
class FullNatTakeoverTest {
  private static final String INSTANCE = "fnat" + ProcessHandle.current().pid();
  private static final String VIP = "192.0.2.10";
  private static final String VIP6 = "2001:db8:9::9";
  private static final String HEADER = "PROXY TCP4 10.0.0.1 " + VIP + " 1024 81\r\n";
  private static final int CLIENTS = 600;

  /** The last ones have only begun. */
  private static final int OPEN = 500;

  private final PlaneOptions plain =
      new PlaneOptions(
          INSTANCE,
          XdpMode.AUTO,
          List.of(),
          1 << 14,
          1 << 12,
          64,
          100,
          1 << 14,
          16384,
          IpvsCompatibility.IPVS);

  @AutoClose private final PlaneLender planes = new PlaneLender();

  @BeforeEach
  void needs() {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
  }

  @AfterEach
  void removePlane() {
    OtherLayout.remove(INSTANCE);
  }

  private static ServiceTable.Service service(
      String vip, int port, ForwardingMethod method, String net, String... locals) {
    List<Real> reals = new ArrayList<>();
    for (int i = 11; i <= 13; i++) {
      reals.add(
          new Real(
              new RealKey(Rig.ip(net + i), 8080),
              1,
              method,
              0,
              0,
              Tunnel.ipip(),
              new FullNat(List.of(locals).stream().map(Rig::ip).toList(), ClientAddress.HIDDEN),
              Exclusion.NONE));
    }
    return SampleServices.of(Rig.key(Protocol.TCP, vip, port), "rr", reals);
  }

  /** Services of NAT, and of full NAT in both families. */
  private static ServiceTable table() {
    return new ServiceTable(
        List.of(
            service(VIP, 80, ForwardingMethod.NAT, "10.2.0."),
            service(VIP, 81, ForwardingMethod.FULLNAT, "10.3.0.", "10.3.0.1", "10.3.0.2"),
            service(VIP6, 81, ForwardingMethod.FULLNAT, "2001:db8:2::", "2001:db8:2::1")));
  }

  private static ServiceTable reversed(ServiceTable table) {
    return new ServiceTable(table.services().reversed());
  }

  private static byte[] segment(int client, int flags) {
    if (client % 3 != 2) {
      int port = 80 + client % 3;
      return Frame.tcp().from(0x0a000000 + client, 1024).at(VIP, port).flags(flags).bytes();
    }
    String from = "2001:db8:c::" + Integer.toHexString(1 + client);
    return Ip6.frame(Ip6.packet(from, VIP6, Ip6.TCP, 64, Ip6.tcp(from, 1024, VIP6, 81, flags, 5)));
  }

  /** Addresses and ports that the server sees; none: it sees nothing. */
  private static String seen(BpfProgram xdp, int client, int flags) {
    Outcome out = Rig.run(xdp, segment(client, flags));
    if (!out.forwarded(Hook.XDP)) {
      return "";
    }
    boolean ipv6 = client % 3 == 2;
    ByteBuffer ends = ByteBuffer.wrap(out.bytes(), ipv6 ? 22 : 26, ipv6 ? 36 : 12);
    byte[] bytes = new byte[ends.remaining()];
    ends.get(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private static List<String> connect(BpfProgram xdp) {
    List<String> seen = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      seen.add(seen(xdp, i, Frame.SYN));
      if (i < OPEN) {
        assertThat(seen(xdp, i, Frame.ACK)).isEqualTo(seen.getLast());
      }
    }
    assertThat(seen).doesNotContain("").doesNotHaveDuplicates();
    return seen;
  }

  private static List<String> continued(BpfProgram xdp) {
    List<String> seen = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      seen.add(seen(xdp, i, Frame.ACK));
    }
    return seen;
  }

  /** Both planes are open at once, as in a daemon whose table of connections fills. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("rest")
  void aLargerPlaneAndALaterVersionKeepThePorts(boolean laterVersion) {
    PlaneOptions small = plain.withFullNat(true);
    try (DetachedPlane before = planes.pinned(small)) {
      before.apply(table());
      List<String> seen = connect(before.xdp());
      if (laterVersion) {
        Path pins = OtherLayout.pins(INSTANCE);
        OtherLayout.renumber(pins);
        OtherLayout.permute(pins);
      }
      PlaneOptions next = laterVersion ? small : small.withTables(1 << 16, 1 << 12);
      try (DetachedPlane after = planes.pinned(next)) {
        assertThat(after.plane().status().adopted()).isFalse();
        after.apply(reversed(table()));
        assertThat(continued(after.xdp())).isEqualTo(seen);
        after.sweepUntilStable();
        assertThat(continued(after.xdp())).isEqualTo(seen);
        assertThat(seen(after.xdp(), CLIENTS + 1, Frame.SYN)).isNotIn(seen).isNotEmpty();
      }
    }
  }

  /** A reload brings the first service with full NAT, for which the plane has no room. */
  @Test
  @Tag("rest")
  void theFirstServiceWithFullNatDisturbsNobody() {
    ServiceTable first = new ServiceTable(table().services().subList(0, 1));
    try (DetachedPlane before = planes.pinned(plain)) {
      before.apply(first);
      List<String> seen = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i += 3) {
        seen.add(seen(before.xdp(), i, Frame.SYN));
        seen.add(seen(before.xdp(), i, Frame.ACK));
      }
      assertThat(before.plane().apply(table()).leftOut()).hasSize(2);
      assertThat(before.plane().isOutgrown()).isTrue();
      try (DetachedPlane after = planes.pinned(plain.withFullNat(true))) {
        after.apply(table());
        assertThat(after.plane().isOutgrown()).isFalse();
        for (int i = 0; i < CLIENTS; i += 3) {
          assertThat(seen(after.xdp(), i, Frame.ACK)).isEqualTo(seen.get(i / 3 * 2));
          assertThat(seen(after.xdp(), i + 1, Frame.SYN)).isNotEmpty();
        }
      }
    }
  }

  /** A daemon that starts without such a service may still find connections of one. */
  @Test
  void whatTheLargerPlaneNoLongerNeedsGrowsWithTheRest() {
    try (DetachedPlane before = planes.pinned(plain.withFullNat(true))) {
      before.apply(table());
      List<String> seen = connect(before.xdp());
      try (DetachedPlane after = planes.pinned(plain.withTables(1 << 16, 1 << 12))) {
        after.apply(table());
        assertThat(continued(after.xdp())).isEqualTo(seen);
      }
    }
  }

  static List<SyncedConnection> shared(ConnectionStore store) {
    var _ = store.scan();
    List<SyncedConnection> all = new ArrayList<>(store.halfOpen());
    for (long from = 0; from >= 0; ) {
      ConnectionStore.Page page = store.readChanges(0, from);
      all.addAll(page.connections());
      from = page.next();
    }
    return all;
  }

  private static ServiceTable withHeader() {
    Real server =
        new Real(
            new RealKey(Rig.ip("10.3.0.11"), 8080),
            1,
            ForwardingMethod.FULLNAT,
            0,
            0,
            Tunnel.ipip(),
            new FullNat(List.of(Rig.ip("10.3.0.1")), ClientAddress.PROXY_V1),
            Exclusion.NONE);
    return Rig.table(Rig.key(Protocol.TCP, VIP, 81), "rr", List.of(server));
  }

  /** Sends this client's SYN and its server's answer; returns the ends that the server sees. */
  private static String accepted(BpfProgram xdp, int client) {
    String ends = seen(xdp, client, Frame.SYN);
    answer(xdp, client, ends);
    return ends;
  }

  private static void answer(BpfProgram xdp, int client, String ends) {
    int port = HexFormat.fromHexDigits(ends, 16, 20);
    int first = ByteBuffer.wrap(segment(client, Frame.SYN)).getInt(38) + 1;
    byte[] none = {};
    int flags = Frame.SYN | Frame.ACK;
    Segment answer = new Segment("10.3.0.11", 8080, "10.3.0.1", port, 7, first, flags, none, none);
    Outcome _ = Rig.run(xdp, Ip4.frame(answer.packet()));
  }

  /** What the server gets with the last ACK of this client's handshake. */
  private static String withLastAck(BpfProgram xdp, int client) {
    return new String(lastAck(xdp, client).bytes(), StandardCharsets.ISO_8859_1);
  }

  private static Outcome lastAck(BpfProgram xdp, int client) {
    byte[] ack = segment(client, Frame.ACK);
    ByteBuffer.wrap(ack).putInt(38, ByteBuffer.wrap(ack).getInt(38) + 1);
    return Rig.run(xdp, ack);
  }

  /** The SYN-ACK passes the old director after the connection was copied. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aConnectionThatIsCopiedInItsHandshakeGetsItsHeader(boolean copiedAgain) {
    PlaneOptions options = plain.withFullNat(true);
    try (DetachedPlane one = planes.detached(options);
        DetachedPlane other = planes.detached(options)) {
      one.apply(withHeader());
      other.apply(withHeader());
      ConnectionStore store = other.plane().connectionStore();
      String ends = seen(one.xdp(), 1, Frame.SYN);
      var _ = store.insert(shared(one.plane().connectionStore()));
      answer(one.xdp(), 1, ends);
      if (copiedAgain) {
        var _ = store.insert(shared(one.plane().connectionStore()));
      } else {
        // A server that got this ACK would never repeat its SYN-ACK.
        assertThat(lastAck(other.xdp(), 1).dropped(Hook.XDP)).isTrue();
        answer(other.xdp(), 1, ends);
      }
      assertThat(withLastAck(other.xdp(), 1)).contains(HEADER);
    }
  }

  @Test
  void aLargerPlaneSendsAPendingHeader() {
    PlaneOptions small = plain.withFullNat(true);
    try (DetachedPlane before = planes.pinned(small)) {
      before.apply(withHeader());
      assertThat(accepted(before.xdp(), 1)).isNotEmpty();
      try (DetachedPlane after = planes.pinned(small.withTables(1 << 16, 1 << 12))) {
        after.apply(withHeader());
        assertThat(withLastAck(after.xdp(), 1)).contains(HEADER);
      }
    }
  }

  /** Else a client's own header would come first, and be believed. */
  @Test
  void anAdoptedPlaneSendsHeadersBeforeItHasItsTable() {
    PlaneOptions options = plain.withFullNat(true);
    try (DetachedPlane before = planes.pinned(options)) {
      before.apply(withHeader());
      try (DetachedPlane after = planes.pinned(options)) {
        assertThat(after.plane().status().adopted()).isTrue();
        after.sweepUntilStable();
        assertThat(accepted(before.xdp(), 1)).startsWith("0a030001");
        assertThat(withLastAck(before.xdp(), 1)).contains(HEADER);
      }
    }
  }

  @Test
  void anotherDirectorKeepsThePorts() {
    PlaneOptions options = plain.withFullNat(true);
    try (DetachedPlane one = planes.detached(options);
        DetachedPlane other = planes.detached(options)) {
      one.apply(table());
      other.apply(reversed(table()));
      List<String> seen = connect(one.xdp());
      ConnectionStore store = other.plane().connectionStore();
      assertThat(store.insert(shared(one.plane().connectionStore())))
          .isEqualTo(new ConnectionStore.InsertResult(CLIENTS, 0, 0));
      assertThat(continued(other.xdp())).isEqualTo(seen);
    }
  }

  /**
   * A former master has given the port to a handshake that never completed, and its successor has
   * an older connection on it. A young handshake may instead be the successor's own, and newer than
   * the copy.
   */
  @ParameterizedTest
  @CsvSource({"600, true", "100, false"})
  void theMastersIdleConnectionGetsItsPortFromAStaleEntry(int entryIdle, boolean getsPort) {
    PlaneOptions options = plain.withFullNat(true);
    try (DetachedPlane master = planes.detached(options);
        DetachedPlane backup = planes.detached(options)) {
      master.apply(table());
      backup.apply(table());
      String ends = seen(master.xdp(), 1, Frame.SYN);
      assertThat(seen(master.xdp(), 1, Frame.ACK)).isEqualTo(ends);
      SyncedConnection copy = shared(master.plane().connectionStore()).getFirst();
      var stale =
          new SyncedConnection(
              copy.server(), 0, 0x0a000063, 99, ConnectionState.SYN_RECV, entryIdle, copy.detail());
      ConnectionStore store = backup.plane().connectionStore();
      var servedByPeer = Set.of(copy.server().service());
      assertThat(store.insert(List.of(stale), servedByPeer).inserted()).isOne();

      assertThat(store.insert(List.of(copy.agedBy(2_000)), servedByPeer).inserted())
          .isEqualTo(getsPort ? 1 : 0);
      assertThat(seen(backup.xdp(), 1, Frame.ACK)).isEqualTo(getsPort ? ends : "");
    }
  }

  /** A site borrows servers by full NAT, which their own site reaches without local ports. */
  @Test
  void aCopyThatComesBackWithoutItsPortChangesNothing() {
    PlaneOptions options = plain.withFullNat(true);
    try (DetachedPlane borrower = planes.detached(options);
        DetachedPlane lender = planes.detached(options)) {
      borrower.apply(table());
      lender.apply(
          new ServiceTable(
              List.of(
                  service(VIP, 81, ForwardingMethod.NAT, "10.3.0."),
                  service(VIP6, 81, ForwardingMethod.NAT, "2001:db8:2::"))));
      List<String> seen = connect(borrower.xdp());
      var _ = lender.plane().connectionStore().insert(shared(borrower.plane().connectionStore()));
      List<SyncedConnection> copies = shared(lender.plane().connectionStore());
      assertThat(copies).isNotEmpty().allMatch(copy -> copy.detail() == null);
      assertThat(borrower.plane().connectionStore().insert(copies))
          .isEqualTo(new ConnectionStore.InsertResult(copies.size(), 0, 0));
      assertThat(continued(borrower.xdp())).isEqualTo(seen);
    }
  }
}
