package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.Frame.ACK;
import static dev.sluice.plane.xdp.Frame.FIN;
import static dev.sluice.plane.xdp.Frame.RST;
import static dev.sluice.plane.xdp.Frame.SYN;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.PlaneSyncSettings.CookieKey;
import dev.sluice.lvs.connection.SipHashKey;
import dev.sluice.lvs.connection.SyncRecord.Kind;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup knows a new connection from its record alone, and resets none that may yet get one. */
@Tag("xdp")
@Tag("netns")
@ParameterizedClass
@CsvSource({"XDP, IPV4", "XDP, IPV6", "TC, IPV4", "TC, IPV6"})
class RecordsTest {
  private static final byte[] DATA = {1, 2, 3};
  @RegisterExtension static final ClassWideNet NET = new ClassWideNet();

  @Parameter(0)
  Hook hook = Hook.XDP;

  @Parameter(1)
  Family family = Family.IPV4;

  private void run(Consumer<RecordRig> test) {
    RecordRig.run(NET.get(), hook, family, test);
  }

  private VirtualServer.Key key() {
    return Rig.key(Protocol.TCP, family.vip, 80);
  }

  private Real server(int number, ForwardingMethod method, ClientAddress told) {
    String network = family == Family.IPV4 ? "10.2.0." : "2001:db8:2::";
    var fullNat = new FullNat(List.of(Rig.ip(network + 254)), told);
    var key = new RealKey(Rig.ip(network + number), 80);
    return method == ForwardingMethod.FULLNAT
        ? new Real(key, 1, method, 0, 0, Tunnel.ipip(), fullNat, Exclusion.NONE)
        : new Real(key, 1, method);
  }

  private List<Real> servers(ForwardingMethod method, ClientAddress told) {
    return List.of(server(11, method, told), server(12, method, told));
  }

  private ServiceTable table(
      String scheduler, Persistence persistence, Features features, List<Real> servers) {
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                key(), Scheduling.of(scheduler), persistence, features, servers)));
  }

  private ServiceTable table(ForwardingMethod method) {
    return table("rr", Persistence.NONE, Features.NONE, servers(method, ClientAddress.HIDDEN));
  }

  /** Both ends of a handshake that has come as far as the SYN-ACK. */
  private record Opened(Segment syn, Segment synAck) {
    /** The server's first data. */
    Segment reply() {
      return syn.answer(501, syn.sequence() + 1, ACK).next(501, syn.sequence() + 1, ACK, DATA);
    }
  }

  private static Opened open(RecordRig r, Rig director, int client) {
    Segment syn = Segment.of(r.forward(director, r.request(client, SYN, 0)));
    Segment synAck = syn.answer(500, syn.sequence() + 1, SYN | ACK);
    return new Opened(syn, Segment.of(r.forward(director, synAck)));
  }

  private static List<String> states(Rig rig) {
    return rig.plane.connections(100).stream().map(DataPlane.Connection::state).toList();
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "TUN"})
  void theSynIsRecordedWhereNoReplyPasses(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      byte[] _ = r.forward(r.master, r.request(2, SYN, 0));
      assertThat(r.share()).hasSize(2);
      for (int client = 2; client > 0; client--) {
        Segment data = r.request(client, ACK, 501, DATA);
        assertThat(r.send(r.backup, data).server()).isEqualTo(r.send(r.master, data).server());
      }
      assertThat(states(r.backup)).containsExactly("ESTABLISHED", "ESTABLISHED");

      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      assertThat(r.share()).as("the entry may be stale").hasSize(1);
      assertThat(states(r.backup)).as("the SYN may be forged").containsOnly("ESTABLISHED");
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "TUN"})
  void aRecordedSynStaysOnTheFastPath(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      assertThat(r.records()).hasSize(1);
      MemorySegment traffic = r.master.plane.maps().traffic;
      assertThat(
              LongStream.range(0, traffic.byteSize() / Layout.Traffic.SIZE)
                  .map(i ->
                      traffic.get(JAVA_LONG, i * Layout.Traffic.SIZE + Layout.Traffic.FAST_PACKETS))
                  .sum())
          .isEqualTo(1);
    });
  }

  @Test
  void aPeerBehindARouterGetsItsRecords() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      if (family == Family.IPV4) {
        r.sendTo("203.0.113.9", "10.2.0.254");
      } else {
        r.sendTo("2001:db8:77::9", "2001:db8:2::254");
      }
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      assertThat(r.records()).hasSize(1);
    });
  }

  /** With direct routing, a half-close looks like the end of the connection. */
  @Test
  void aShortHalfClosedConnectionSurvivesATakeoverAfterItsRecordHasExpired() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      int server = r.send(r.master, r.request(1, SYN, 0)).server();
      assertThat(r.share()).hasSize(1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, Frame.FIN | ACK, 501, DATA));
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(0, 0).connections());

      r.backup.plane.setClock(1090);
      Outcome late = r.send(r.backup, r.request(1, ACK, 900));
      assertThat(late.forwarded(hook)).isTrue();
      assertThat(late.server()).isEqualTo(server);
    });
  }

  @Test
  void onlyARecordForAnUnusedServerNeedsThePlanesThread() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      Real kept = server(11, ForwardingMethod.DR, ClientAddress.HIDDEN);
      r.backup.apply(table("rr", Persistence.NONE, Features.NONE, List.of(kept)));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      byte[] _ = r.forward(r.master, r.request(2, SYN, 0));
      List<SyncedConnection> records = r.records();
      var store = r.backup.plane.connectionStore();

      assertThat(
              CompletableFuture.supplyAsync(() -> store.insertSyncRecords(records, () -> 0)).join())
          .singleElement()
          .matches(left -> !left.server().real().equals(kept.key()));
      assertThat(r.backup.plane.connections(100))
          .extracting(DataPlane.Connection::real)
          .containsExactly(kept.key());

      r.backup.plane.pauseSweeps();
      assertThat(store.insertSyncRecords(records, () -> 0))
          .as("while a larger plane takes over")
          .hasSize(2);
      r.backup.plane.resumeSweeps();
      assertThat(store.insertSyncRecords(records, () -> 0)).hasSize(1);
    });
  }

  @Test
  void aRecordOfIpv4IsShortAndHasNoStampForAnEarlierRelease() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      SyncedConnection current = r.records().getFirst();
      assertThat(current.stamp()).isPositive();
      assertThat(r.packetBytes).isEqualTo(family == Family.IPV4 ? 88 : 208);

      r.sendWithoutStamps();
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      SyncedConnection earlier = r.records().getFirst();
      assertThat(earlier.stamp()).isZero();
      assertThat(earlier).usingRecursiveComparison().ignoringFields("stamp").isEqualTo(current);
      assertThat(r.packetBytes).isEqualTo(family == Family.IPV4 ? 80 : 200);
    });
  }

  @ParameterizedTest
  @CsvSource({"NAT, HIDDEN", "FULLNAT, HIDDEN", "FULLNAT, PROXY_V1", "FULLNAT, TOA"})
  void theSynAckIsRecordedWithPortAndOffsets(ForwardingMethod method, ClientAddress told) {
    run(r -> {
      r.apply(table("rr", Persistence.NONE, Features.NONE, servers(method, told)));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      assertThat(r.records()).as("before the server has answered").isEmpty();
      Opened opened = open(r, r.master, 2);
      assertThat(r.share()).hasSize(1);

      Segment data = r.request(2, ACK, opened.synAck().sequence() + 1, DATA);
      assertThat(r.forward(r.backup, data)).isEqualTo(r.forward(r.master, data));
      assertThat(r.forward(r.backup, opened.reply()))
          .isEqualTo(r.forward(r.master, opened.reply()));
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void theServerMaySpeakFirst(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      r.sendTo(family == Family.IPV4 ? Family.IPV6 : Family.IPV4);
      Opened opened = open(r, r.master, 1);
      assertThat(r.share()).hasSize(1);
      r.backup.plane.awaitConnections(true);
      r.backup.plane.setClock(1002);
      assertThat(Segment.of(r.forward(r.backup, opened.reply())).from()).isEqualTo(family.vip);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void theSynProxysConnectionIsRecordedWhenItsServerAccepts(ForwardingMethod method) {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      r.apply(table("rr", Persistence.NONE, proxied, servers(method, ClientAddress.HIDDEN)));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment syn = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      assertThat(r.records()).isEmpty();
      Segment synAck = syn.answer(500, syn.sequence() + 1, SYN | ACK);
      var opened = new Opened(syn, Segment.of(r.forward(r.master, synAck)));
      assertThat(r.share()).hasSize(1);

      Segment data = r.request(1, ACK, cookie + 1, DATA);
      assertThat(r.forward(r.backup, data)).isEqualTo(r.forward(r.master, data));
      assertThat(Segment.of(r.forward(r.backup, opened.reply())).sequence())
          .isEqualTo((cookie + 1) & 0xffffffffL);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void aConnectionOnAStaleEntryOfTheSynProxyOpensAndSurvivesATakeover(ForwardingMethod method) {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      r.apply(table("rr", Persistence.NONE, proxied, servers(method, ClientAddress.HIDDEN)));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment call = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      byte[] _ = r.forward(r.master, call.answer(500, call.sequence() + 1, SYN | ACK));
      r.master.plane.setClock(1001);
      byte[] _ = r.forward(r.master, r.request(1, ACK, cookie + 1, DATA));
      ConnectionStore store = r.master.plane.connectionStore();
      long before = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(0, 0).connections());

      r.master.plane.setClock(1010);
      r.backup.plane.setClock(1010);
      Segment again = r.request(1, SYN, 0).next(70_000, 0, SYN);
      Segment syn = Segment.of(r.forward(r.master, again));
      Segment synAck = syn.answer(9000, syn.sequence() + 1, SYN | ACK);
      assertThat(Segment.of(r.forward(r.master, synAck)))
          .extracting(Segment::flags, Segment::sequence, Segment::acknowledges)
          .containsExactly(SYN | ACK, 9000L, 70_001L);

      long _ = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(before, 0).connections());
      Segment data = again.next(70_001, 9001, ACK, DATA);
      assertThat(Segment.of(r.forward(r.backup, data)).acknowledges()).isEqualTo(9001);
      assertThat(r.records()).hasSize(2);
    });
  }

  /** The server repeats its SYN-ACK if the proxy's ACK was lost, or with TCP_DEFER_ACCEPT. */
  @ParameterizedTest
  @CsvSource({"NAT, HIDDEN", "FULLNAT, HIDDEN", "FULLNAT, PROXY_V1"})
  void aRepeatedSynAckAfterStraySynsKeepsTheOffsetsOfTheSynProxy(
      ForwardingMethod method, ClientAddress told) {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      r.apply(table("rr", Persistence.NONE, proxied, servers(method, told)));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment call = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      Segment synAck = call.answer(500, call.sequence() + 1, SYN | ACK);
      byte[] _ = r.forward(r.master, synAck);
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0).next(70_000, 0, SYN));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0).next(90_000, 0, SYN));

      r.master.plane.setClock(1003);
      assertThat(Segment.of(r.forward(r.master, synAck)))
          .extracting(Segment::flags, Segment::sequence)
          .containsExactly(ACK, (cookie + 1) & 0xffffffffL);
      Segment data = r.request(1, ACK, cookie + 1, DATA);
      assertThat(Segment.of(r.forward(r.master, data)).acknowledges()).isEqualTo(501);
      var _ = r.records();
    });
  }

  @Test
  void aCookieIsValidAtEveryDirectorWithTheKey() {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      List<Real> servers = servers(ForwardingMethod.FULLNAT, ClientAddress.HIDDEN);
      r.apply(table("rr", Persistence.NONE, proxied, servers));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      for (int bit = 0; bit < Integer.SIZE; bit++) {
        Segment guess = r.request(1, ACK, (cookie ^ 1L << bit) + 1);
        assertThat(r.send(r.backup, guess).dropped(hook)).as("bit %d", bit).isTrue();
      }
      Segment ack = r.request(1, ACK, cookie + 1);
      var other = new CookieKey(1, new SipHashKey(5, 6));
      r.backup.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), List.of(other)));
      assertThat(r.send(r.backup, ack).dropped(hook)).as("another key").isTrue();

      r.backup.plane.configureSyncRecords(
          new PlaneSyncSettings(true, List.of(), RecordRig.COOKIE_KEYS));
      Segment request = r.request(1, ACK, cookie + 1, DATA);
      assertThat(r.send(r.backup, request).dropped(hook)).as("a server may have it").isTrue();

      r.backup.plane.tick();
      r.backup.resolve();
      var newer = new CookieKey(2, new SipHashKey(5, 6));
      r.backup.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), List.of(newer)));
      assertThat(Segment.of(r.forward(r.backup, ack)).flags())
          .as("just after a rotation")
          .isEqualTo(SYN);
    });
  }

  @Test
  void recordsAreNumberedWithoutGaps() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      r.checksNumbers = true;
      for (int client = 1; client <= 20; client++) {
        for (int flags : new int[] {SYN, ACK, SYN}) {
          byte[] _ = r.forward(r.master, r.request(client, flags, 0));
        }
        assertThat(r.records()).hasSize(2);
      }
    });
  }

  @Test
  void aRedispatchedSynIsRecordedAgain() {
    run(r -> {
      List<Real> servers = servers(ForwardingMethod.DR, ClientAddress.HIDDEN);
      r.apply(table("rr", Persistence.NONE, Features.NONE, servers));
      int first = r.send(r.master, r.request(1, SYN, 0)).server();
      assertThat(r.share()).hasSize(1);
      List<Real> lost = List.of(servers.getFirst(), servers.getLast().asFailed());
      r.master.apply(table("rr", Persistence.NONE, Features.NONE, lost));
      r.master.plane.setClock(1001);
      r.backup.plane.setClock(1001);
      int second = r.send(r.master, r.request(1, SYN, 0)).server();
      assertThat(second).isNotEqualTo(first);
      assertThat(r.share()).hasSize(1);
      assertThat(r.send(r.backup, r.request(1, ACK, 501)).server()).isEqualTo(second);
    });
  }

  @Test
  void aNewPersistentClientKeepsItsServer() {
    run(r -> {
      var persistence = new Persistence(60, family == Family.IPV4 ? 28 : 124);
      List<Real> servers = servers(ForwardingMethod.DR, ClientAddress.HIDDEN);
      r.apply(table("rr", persistence, Features.NONE, servers));
      byte[] _ = r.forward(r.master, r.request(99, SYN, 0));
      int server = r.send(r.master, r.request(1, SYN, 0)).server();
      assertThat(r.share()).hasSize(2);
      assertThat(r.send(r.backup, r.request(2, SYN, 0)).server()).isEqualTo(server);
    });
  }

  @Test
  void aReplayedRecordChangesNoEstablishedConnection() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] _ = r.forward(r.master, r.request(9, SYN, 0));
      int elsewhere = r.send(r.master, r.request(1, SYN, 0)).server();
      List<SyncedConnection> records = r.records().subList(1, 2);
      int own = r.send(r.backup, r.request(1, SYN, 0)).server();
      assertThat(own).isNotEqualTo(elsewhere);
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));

      r.backup.plane.setClock(1003);
      var _ = r.backup.plane.connectionStore().insert(older(records, 300));
      assertThat(r.send(r.backup, r.request(1, ACK, 501)).server()).isEqualTo(own);
      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  /** The thread stalls after it has read the record, and the connection's end overtakes it. */
  @Test
  void aRecordThatHasWaitedDoesNotReopenItsEndedConnection() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      List<SyncedConnection> records = r.records();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, 501));
      r.copyTable();

      r.backup.plane.setClock(1001.2);
      ConnectionStore store = r.backup.plane.connectionStore();
      assertThat(store.insertSyncRecords(records, () -> 1_200_000_000L)).isEmpty();
      assertThat(states(r.backup)).containsExactly("FIN_WAIT");
    });
  }

  /** The same stall, but the record is inserted before the end of its connection. */
  @Test
  void theEndOfAConnectionReplacesARecordThatHasWaited() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] _ = r.forward(r.master, r.request(9, SYN, 0));
      byte[] _ = r.forward(r.master, r.request(9, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(9, FIN | ACK, 501));
      assertThat(r.share()).hasSize(1);
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      List<SyncedConnection> records = r.records();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, 501));

      r.master.plane.setClock(1001.2);
      r.backup.plane.setClock(1001.2);
      ConnectionStore store = r.backup.plane.connectionStore();
      assertThat(store.insertSyncRecords(records, () -> 1_200_000_000L)).isEmpty();
      r.copyTable();
      assertThat(states(r.backup)).containsExactly("FIN_WAIT", "FIN_WAIT");
    });
  }

  @Test
  void theEndOfARecordedConnectionIsSent() {
    run(r -> {
      r.apply(table(ForwardingMethod.NAT));
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      long before = store.scan();
      Opened _ = open(r, r.master, 1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, RST, 0));
      assertThat(r.share()).hasSize(1);
      long _ = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(before, 0).connections());
      assertThat(states(r.backup)).containsExactly("CLOSE");
    });
  }

  /** A scan finds the entry as it was before, but the record has made the peer's half open. */
  @Test
  void theEndOfAShortConnectionThatReusesAPortIsSent() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      long before = store.scan();
      for (int time : new int[] {1000, 1005}) {
        r.master.plane.setClock(time);
        r.backup.plane.setClock(time);
        for (int flags : new int[] {SYN, ACK, FIN | ACK}) {
          byte[] _ = r.forward(r.master, r.request(1, flags, 501));
        }
        assertThat(r.share()).hasSize(1);
        long look = store.scan();
        var _ = r.backup.plane.connectionStore().insert(store.readChanges(before, 0).connections());
        before = look;
        assertThat(states(r.backup)).as("at %d s", time).containsExactly("FIN_WAIT");
      }
    });
  }

  /** Its entry does not say which port of its server it goes to. */
  @ParameterizedTest
  @ValueSource(ints = {0, 21})
  void aScanSendsTheLocalPortOfAConnectionToAServiceOfManyPorts(int port) {
    run(r -> {
      Real web = server(11, ForwardingMethod.FULLNAT, ClientAddress.HIDDEN);
      r.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.key(Protocol.TCP, family.vip, port),
                      Scheduling.of("rr"),
                      new Persistence(60, family == Family.IPV4 ? 32 : 128),
                      Features.NONE,
                      List.of(web.withKey(new RealKey(web.key().address(), port)))))));
      ConnectionStore store = r.master.plane.connectionStore();
      long before = store.scan();
      for (int client = 1; client <= 150; client++) {
        var syn =
            new Segment(
                family.clients + client,
                4000,
                family.vip,
                30_000 + client % 100,
                100,
                0,
                SYN,
                RecordRig.NONE,
                RecordRig.NONE);
        Segment sent = Segment.of(r.forward(r.master, syn));
        byte[] _ = r.forward(r.master, sent.answer(500, sent.sequence() + 1, SYN | ACK));
        Segment data = syn.next(101, 501, ACK, DATA);
        byte[] expected = r.forward(r.master, data);
        long look = store.scan();
        var _ = r.backup.plane.connectionStore().insert(store.readChanges(before, 0).connections());
        before = look;
        assertThat(r.forward(r.backup, data)).isEqualTo(expected);
        assertThat(r.records()).hasSize(1);
      }
      assertThat(store.readChanges(0, 0).connections())
          .as("in a full copy")
          .filteredOn(copy -> copy.detail() instanceof SyncedConnection.LocalPort)
          .hasSize(150);
    });
  }

  /** Each connection goes to another port, as with passive FTP. Every second one ends at once. */
  @Test
  void aScanIndexesTheLocalPortsOnceASecondAndSendsTheRemainingConnectionsThen() {
    run(r -> {
      Real web = server(11, ForwardingMethod.FULLNAT, ClientAddress.HIDDEN);
      r.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.key(Protocol.TCP, family.vip, 0),
                      Scheduling.of("rr"),
                      new Persistence(60, family == Family.IPV4 ? 32 : 128),
                      Features.NONE,
                      List.of(web.withKey(new RealKey(web.key().address(), 0)))))));
      ConnectionStore store = r.master.plane.connectionStore();
      long before = store.scan();
      List<Integer> sentPerRound = new ArrayList<>();
      for (int round = 0; round < 3; round++) {
        r.master.plane.setClock(1000 + 0.6 * round);
        for (int i = 0; round < 2 && i < 20; i++) {
          int port = 30_000 + 20 * round + i;
          var syn =
              new Segment(
                  family.clients + 1,
                  port,
                  family.vip,
                  port,
                  100,
                  0,
                  SYN,
                  RecordRig.NONE,
                  RecordRig.NONE);
          Segment sent = Segment.of(r.forward(r.master, syn));
          byte[] _ = r.forward(r.master, sent.answer(500, sent.sequence() + 1, SYN | ACK));
          byte[] _ = r.forward(r.master, syn.next(101, 501, ACK, DATA));
          if (i % 2 == 0) {
            byte[] _ = r.forward(r.master, syn.next(104, 501, FIN | ACK));
          }
          assertThat(r.records()).hasSize(1);
        }
        // On a busy director, other connections overwrite the hints.
        r.master
            .plane
            .maps()
            .syncRecordConfig
            .asSlice(Layout.SyncState.SERVER_PORT_HINT)
            .fill((byte) 0);
        long look = store.scan();
        List<SyncedConnection> copies =
            store.readChanges(before, 0).connections().stream()
                .filter(copy -> !copy.state().isTemplate())
                .toList();
        before = look;
        assertThat(copies).allMatch(copy -> copy.detail() instanceof SyncedConnection.LocalPort);
        sentPerRound.add(copies.size());
      }
      assertThat(sentPerRound).containsExactly(20, 4, 16);
    });
  }

  @Test
  void aSilentConnectionOfALostMasterOutlivesItsHandshake() {
    run(r -> {
      r.apply(table(ForwardingMethod.FULLNAT));
      Opened _ = open(r, r.master, 1);
      assertThat(r.share()).hasSize(1);
      r.backup.plane.setClock(1005);
      Opened _ = open(r, r.master, 2);
      assertThat(r.share()).hasSize(1);

      r.backup.plane.setClock(1015);
      r.backup.plane.connectionStore().keepOrphans(Duration.ofSeconds(9), Duration.ofSeconds(11));
      r.backup.plane.setClock(1500);
      r.backup.plane.tick();
      r.backup.resolve();
      assertThat(states(r.backup)).as("no drain waits for it").containsExactly("CLOSE");
      Segment data = r.request(2, ACK, 501, DATA);
      assertThat(r.forward(r.backup, data)).isEqualTo(r.forward(r.master, data));
      assertThat(r.send(r.backup, r.request(1, ACK, 501)).forwarded(hook)).isFalse();
    });
  }

  @Test
  void incompleteHandshakesLeaveCapacityForNewOnes() {
    run(r -> {
      r.apply(table(ForwardingMethod.FULLNAT));
      Opened _ = open(r, r.master, 1);
      SyncedConnection real = r.records().getFirst();
      List<SyncedConnection> stale = new ArrayList<>();
      for (int port = 5000; port < 9000; port++) {
        var localPort = port == 8999 ? real.detail() : null;
        stale.add(
            new SyncedConnection(
                real.server(),
                real.clientHigh(),
                real.clientLow(),
                port,
                real.state(),
                9100 - port,
                localPort));
      }
      var _ = r.backup.plane.connectionStore().insert(stale);
      var _ = r.backup.plane.connectionStore().insert(List.of(real));
      Segment data = r.request(1, ACK, 501, DATA);
      assertThat(r.forward(r.backup, data)).isEqualTo(r.forward(r.master, data));
    });
  }

  @Test
  void twoMastersInARowGiveOutDifferentPorts() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      Opened _ = open(r, r.master, 1);
      assertThat(r.share()).hasSize(1);
      int ours = open(r, r.master, 2).syn().port();
      int theirs = open(r, r.backup, 3).syn().port();
      assertThat(Math.abs(ours - theirs)).isGreaterThan(5_000);
      assertThat(r.records()).hasSize(1);
    });
  }

  /**
   * A director that was cut off has missed the end of a connection, and the peer reuses its port.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStaleEntryGivesItsLocalPortToThePeerThatServes(boolean servedByPeer) {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      PortRig.startAtFirstPort(r.backup.plane);
      PortRig.startAtFirstPort(r.master.plane);
      int port = open(r, r.backup, 1).syn().port();
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));
      r.master.plane.setClock(1010);
      r.backup.plane.setClock(1010);
      assertThat(open(r, r.master, 2).syn().port()).isEqualTo(port);
      byte[] _ = r.forward(r.master, r.request(2, ACK, 501));
      assertThat(r.records()).hasSize(1);
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();

      var _ =
          r.backup
              .plane
              .connectionStore()
              .insert(
                  store.readChanges(0, 0).connections(), servedByPeer ? Set.of(key()) : Set.of());

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
      Segment data = r.request(servedByPeer ? 2 : 1, ACK, 501, DATA);
      assertThat(Segment.of(r.forward(r.backup, data)).port()).isEqualTo(port);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "NAT"})
  void theEndOfAConnectionIsSentIfItsFinIsTheFirstSegmentAfterATakeover(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      if (method.translates()) {
        Opened _ = open(r, r.master, 1);
      } else {
        byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      }
      assertThat(r.share()).hasSize(1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));

      byte[] _ = r.forward(r.backup, r.request(1, FIN | ACK, 501));

      ConnectionStore store = r.backup.plane.connectionStore();
      long _ = store.scan();
      var _ = r.master.plane.connectionStore().insert(store.readChanges(0, 0).connections());
      assertThat(states(r.master)).containsExactly(method.translates() ? "CLOSE_WAIT" : "FIN_WAIT");
    });
  }

  /** The new master has only the handshake, and gets the ACK of the server's repeated FIN. */
  @Test
  void aLastAckAtTheNewMasterDoesNotKeepAnEndedConnectionEstablished() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      assertThat(r.share()).hasSize(1);
      r.master.plane.setClock(1000.15);
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, 501));

      r.master.plane.setClock(1000.45);
      r.backup.plane.setClock(1000.45);
      r.backup.plane.awaitConnections(true);
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 502));
      r.copyTable();

      assertThat(states(r.backup)).containsExactly("FIN_WAIT");
    });
  }

  /** The master gives a port out again as soon as both sides have finished. */
  @Test
  void theEndOfAConnectionReachesTheBackupAfterItsLocalPortHasChangedHands() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      Segment syn = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      r.copyTable();
      close(r, r.master, syn, 501);
      var _ = r.records();
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      List<SyncedConnection> withoutPort =
          store.readChanges(0, 0).connections().stream()
              .map(c ->
                  new SyncedConnection(
                      c.server(),
                      c.clientHigh(),
                      c.clientLow(),
                      c.clientPort(),
                      c.state(),
                      c.idle(),
                      null))
              .toList();

      var _ = r.backup.plane.connectionStore().insert(withoutPort);

      assertThat(states(r.backup)).containsExactly("TIME_WAIT");
    });
  }

  /** The master was frozen. Meanwhile the client has used its port again, at another server. */
  @Test
  void aClosedEntryDoesNotTakeTheSegmentsOfAnAwaitedConnection() {
    run(r -> {
      r.apply(table(ForwardingMethod.NAT));
      Opened _ = open(r, r.backup, 9);
      Segment first = open(r, r.backup, 1).syn();
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.backup, r.request(1, FIN | ACK, 501));
      byte[] _ = r.forward(r.backup, first.answer(501, first.sequence() + 2, FIN | ACK));
      r.master.plane.setClock(1001);
      Segment second = open(r, r.master, 1).syn();
      assertThat(second.to()).isNotEqualTo(first.to());
      Segment data = r.request(1, ACK, 501, DATA);
      byte[] _ = r.forward(r.master, data);
      assertThat(r.records()).hasSize(1);

      r.master.plane.setClock(1003);
      r.backup.plane.setClock(1003);
      r.backup.plane.awaitConnections(true);
      assertThat(r.send(r.backup, data).dropped(hook)).isTrue();
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(0, 0).connections());
      assertThat(Segment.of(r.forward(r.backup, data)).to()).isEqualTo(second.to());
    });
  }

  /** The master's daemon is dead, so the backup has missed the end of the first connection. */
  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void theRecordOfAReusedPortReplacesAStaleEstablishedEntry(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      r.copyTable();
      close(r, r.master, first, 501);
      var _ = r.records();
      r.master.plane.setClock(1000.6);
      r.backup.plane.setClock(1000.7);
      Segment second = open(r, r.master, 1).syn();
      assertThat(second.to()).isNotEqualTo(first.to());
      Segment data = r.request(1, ACK, 501, DATA);
      byte[] _ = r.forward(r.backup, data); // overtakes the record, and renews the stale entry

      var _ = r.backup.plane.connectionStore().insert(older(r.records(), 10));

      assertThat(r.forward(r.backup, data)).isEqualTo(r.forward(r.master, data));
    });
  }

  /**
   * A client that reconnects from its port keeps its local port, and with a PROXY header it gets
   * new offsets. The backup has the record of the first connection, or a copy.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theRecordOfAReusedLocalPortBringsItsOffsets(boolean copied) {
    run(r -> {
      List<Real> server = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.PROXY_V1));
      r.apply(table("rr", Persistence.NONE, Features.NONE, server));
      Opened first = open(r, r.master, 1);
      var _ = r.share();
      byte[] _ = r.forward(r.master, r.request(1, ACK, first.synAck().sequence() + 1));
      if (copied) {
        r.copyTable();
      }
      byte[] _ = r.forward(r.master, first.syn().answer(501, 101, FIN | ACK));
      r.master.plane.setClock(1000.7);
      r.backup.plane.setClock(1000.7);
      r.backup.plane.awaitConnections(true);
      Opened second = open(r, r.master, 1);
      assertThat(second.syn().port()).isEqualTo(first.syn().port());

      var _ = r.share();

      Segment ack = r.request(1, ACK, second.synAck().sequence() + 1);
      assertThat(Segment.of(r.forward(r.backup, ack)).acknowledges()).isEqualTo(501);
    });
  }

  /** The master has answered the SYN of the client's second connection just before a takeover. */
  @ParameterizedTest
  @CsvSource({
    "NAT, HIDDEN, true",
    "FULLNAT, HIDDEN, false",
    "FULLNAT, PROXY_V1, true",
    "FULLNAT, PROXY_V1, false"
  })
  void aCookieReplacesTheEntryOfAnEarlierConnectionButNotItsOwn(
      ForwardingMethod method, ClientAddress told, boolean endReported) {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      r.apply(table("rr", Persistence.NONE, proxied, servers(method, told)));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment ack = r.request(1, ACK, cookie + 1);
      Segment call = Segment.of(r.forward(r.master, ack));
      byte[] _ = r.forward(r.master, call.answer(500, call.sequence() + 1, SYN | ACK));
      Segment data = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1, DATA)));
      byte[] _ = r.forward(r.master, call.answer(501, data.sequence() + data.data().length, ACK));
      var _ = r.records();
      r.copyTable();
      r.backup.plane.awaitConnections(true);
      assertThat(Segment.of(r.forward(r.backup, ack)))
          .as("a duplicate of the first connection's ACK")
          .extracting(Segment::flags, Segment::acknowledges)
          .containsExactly(ACK, 501L);

      close(r, r.master, call, cookie + 1);
      if (endReported) {
        r.copyTable();
        r.backup.plane.awaitConnections(false);
      }
      Segment again = r.request(1, SYN, 0).next(70_000, 0, SYN);
      long next = Segment.of(r.forward(r.master, again)).sequence() + 1;
      assertThat(Segment.of(r.forward(r.backup, again.next(70_001, next, ACK))).flags())
          .isEqualTo(SYN);
    });
  }

  /**
   * The master's daemon is dead, so the backup has only the record of the first connection. The
   * master has answered the client's next SYN, to another port, just before the takeover.
   */
  @Test
  void aCookieForAnotherPortReplacesARecordThatHasStayedSilent() {
    run(r -> {
      Real server = server(11, ForwardingMethod.NAT, ClientAddress.HIDDEN);
      var allPorts =
          new ServiceTable.Service(
              Rig.key(Protocol.TCP, family.vip, 0),
              Scheduling.of("rr"),
              new Persistence(60, family == Family.IPV4 ? 32 : 128),
              Features.NONE.withSynProxy(SynProxy.ON),
              List.of(new Real(new RealKey(server.key().address(), 0), 1, server.method())));
      r.apply(new ServiceTable(List.of(allPorts)));
      Segment first = r.request(1, SYN, 0);
      long cookie = Segment.of(r.forward(r.master, first)).sequence();
      Segment call = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      byte[] _ = r.forward(r.master, call.answer(500, call.sequence() + 1, SYN | ACK));
      var _ = r.backup.plane.connectionStore().insert(r.records());
      assertThat(states(r.backup)).contains("SYNACK");
      close(r, r.master, call, cookie + 1);
      var second =
          new Segment(
              first.from(),
              first.port(),
              first.to(),
              81,
              70_000,
              0,
              SYN,
              first.options(),
              RecordRig.NONE);
      long next = Segment.of(r.forward(r.master, second)).sequence() + 1;
      Segment ack = second.next(70_001, next, ACK);

      for (double now : List.of(1000.5, 1001.5, 1003.0)) {
        r.backup.plane.setClock(now);
        var _ = r.send(r.backup, ack);
      }
      r.backup.plane.setClock(1007);

      assertThat(Segment.of(r.forward(r.backup, ack)))
          .extracting(Segment::flags, Segment::toPort)
          .containsExactly(SYN, 81);
    });
  }

  /** The old master has seen only the server's FIN, and the new master only the client's. */
  @Test
  void aCopyDoesNotReplaceAHandshakeOnAHalfClosedEntry() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.PROXY_V2));
      r.apply(
          table("rr", new Persistence(60, family == Family.IPV4 ? 32 : 128), Features.NONE, one));
      Opened first = open(r, r.master, 1);
      Segment call = first.syn();
      Segment sent =
          Segment.of(r.forward(r.master, r.request(1, ACK, first.synAck().sequence() + 1)));
      long received = sent.sequence() + sent.data().length;
      var _ = r.backup.plane.connectionStore().insert(r.records());
      r.master.plane.setClock(1000.1);
      r.backup.plane.setClock(1000.1);
      byte[] _ = r.forward(r.master, call.answer(501, received, FIN | ACK));
      r.backup.plane.awaitConnections(true);
      byte[] _ = r.forward(r.backup, r.request(1, FIN | ACK, first.synAck().sequence() + 2));
      byte[] _ = r.forward(r.backup, call.answer(502, received + 1, ACK));

      r.master.plane.setClock(1000.2);
      r.backup.plane.setClock(1000.2);
      Segment again = r.request(1, SYN, 0).next(70_000, 0, SYN);
      Segment second = Segment.of(r.forward(r.backup, again));
      Segment answer = second.answer(90_000, second.sequence() + 1, SYN | ACK);
      long next = Segment.of(r.forward(r.backup, answer)).sequence() + 1;
      r.copyTable();

      assertThat(Segment.of(r.forward(r.backup, again.next(70_001, next, ACK))))
          .extracting(Segment::port, Segment::acknowledges)
          .containsExactly(second.port(), 90_001L);
    });
  }

  /** The VIP has just moved, and the old master still reports the end of the first connection. */
  @Test
  void theEndOfAConnectionDoesNotReplaceTheNextOneToTheSameServer() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.NAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      close(r, r.master, first, 501);
      var _ = r.records();
      r.master.plane.setClock(1000.3);
      r.backup.plane.setClock(1000.3);
      r.backup.plane.awaitConnections(true);
      Opened _ = open(r, r.backup, 1);
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));

      r.copyTable();

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  /** The master's daemon was frozen, and reports the first connection's end only now. */
  @Test
  void theEndOfAConnectionDoesNotKeepTheEndOfTheNextOneFromBeingSent() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.NAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      close(r, r.master, first, 501);
      var _ = r.records();
      r.master.plane.setClock(1000.3);
      r.backup.plane.setClock(1000.3);
      Segment second = open(r, r.backup, 1).syn();
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));
      ConnectionStore store = r.backup.plane.connectionStore();
      long sent = store.scan();
      close(r, r.backup, second, 501);
      long _ = store.scan();

      r.copyTable();

      long _ = store.scan();
      assertThat(store.readChanges(sent, 0).connections())
          .extracting(SyncedConnection::state)
          .containsOnly(ConnectionState.TIME_WAIT);
    });
  }

  /** The pause between the two is shorter than the resolution of a copy's time. */
  @Test
  void theEndOfAConnectionDoesNotReplaceTheNextOneThatFollowsAtOnce() {
    run(r -> {
      r.apply(table(ForwardingMethod.FULLNAT));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      close(r, r.master, first, 501);
      var _ = r.records();
      r.backup.plane.awaitConnections(true);
      Opened _ = open(r, r.backup, 2);
      Opened _ = open(r, r.backup, 1);
      Segment data = r.request(1, ACK, 501, DATA);
      byte[] before = r.forward(r.backup, data);

      r.copyTable();

      assertThat(r.forward(r.backup, data)).isEqualTo(before);
    });
  }

  /** The VIP has moved, and the end of the first connection is still on its way. */
  @Test
  void aSynOnAnEstablishedEntryWithoutAStampWaitsForItsEndInAHandover() {
    run(r -> {
      r.sendWithoutStamps();
      List<Real> one = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.PROXY_V2));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      Opened first = open(r, r.master, 1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, first.synAck().sequence() + 1));
      r.copyTable();
      var _ = r.records();
      r.backup.plane.awaitConnections(true);
      Segment again = r.request(1, SYN, 0).next(70_000, 0, SYN);

      assertThat(r.send(r.backup, again).forwarded(hook)).isFalse();

      r.backup.plane.setClock(1001.1);
      assertThat(r.send(r.backup, again).forwarded(hook)).as("no end has come").isTrue();
    });
  }

  /**
   * The entry is the first connection's, because the copy of the second was taken for a late one.
   */
  @ParameterizedTest
  @EnumSource(names = {"DR", "TUN", "NAT"})
  void theEndOfTheNextConnectionIsSentThoughItFindsAHalfClosedEntry(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      for (int flags : List.of(SYN, ACK, FIN | ACK)) {
        byte[] _ = r.forward(r.master, r.request(1, flags, 501));
      }
      var _ = r.records();
      r.copyTable();
      ConnectionStore store = r.backup.plane.connectionStore();
      long sent = store.scan();
      r.backup.plane.setClock(1000.3);
      r.backup.plane.awaitConnections(true);

      byte[] _ = r.forward(r.backup, r.request(1, FIN | ACK, 501));

      long _ = store.scan();
      assertThat(store.readChanges(sent, 0).connections())
          .extracting(SyncedConnection::idle)
          .containsExactly(0);
    });
  }

  /** The new master has taken the second connection's copy for a late one of the first. */
  @Test
  void theEndOfTheNextConnectionIsSentThoughItFindsAnEndedEntry() {
    run(r -> {
      r.apply(table(ForwardingMethod.NAT));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      close(r, r.master, first, 501);
      var _ = r.records();
      r.copyTable();
      ConnectionStore store = r.backup.plane.connectionStore();
      long sent = store.scan();
      r.backup.plane.setClock(1000.3);
      r.backup.plane.awaitConnections(true);

      close(r, r.backup, first, 501);

      long _ = store.scan();
      assertThat(store.readChanges(sent, 0).connections())
          .extracting(SyncedConnection::state, SyncedConnection::idle)
          .containsExactly(tuple(ConnectionState.TIME_WAIT, 0));
    });
  }

  /** The next connection's record is lost, and its data reaches the new master before its copy. */
  @Test
  void anEndedEntryIsNotRenewedByTheNextConnectionInAHandover() {
    run(r -> {
      r.apply(table(ForwardingMethod.FULLNAT));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      close(r, r.master, first, 501);
      r.copyTable();
      r.master.plane.setClock(1000.1);
      Opened _ = open(r, r.master, 1);
      Segment data = r.request(1, ACK, 501, DATA);
      byte[] expected = r.forward(r.master, data);
      var _ = r.records();
      r.master.plane.setClock(1000.2);
      r.backup.plane.setClock(1000.2);
      r.backup.plane.awaitConnections(true);
      var _ = r.send(r.backup, data);

      r.copyTable();

      assertThat(r.forward(r.backup, data)).isEqualTo(expected);
    });
  }

  /** The master was paused, and its client has used the port again at the same server. */
  @Test
  void aClosedEntryIsNotRenewedByTheRepliesOfAnAwaitedConnection() {
    run(r -> {
      r.apply(table(ForwardingMethod.NAT));
      Opened first = open(r, r.backup, 1);
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));
      close(r, r.backup, first.syn(), 501);
      r.master.plane.setClock(1001);
      Opened second = open(r, r.master, 1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501, DATA));
      var _ = r.records();

      r.master.plane.setClock(1003);
      r.backup.plane.setClock(1003);
      r.backup.plane.awaitConnections(true);
      var _ = r.send(r.backup, second.reply());
      r.copyTable();
      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  /** Both ends send a FIN on the connection of client 1. */
  private static void close(RecordRig r, Rig director, Segment syn, long acknowledges) {
    byte[] _ = r.forward(director, r.request(1, FIN | ACK, acknowledges));
    byte[] _ = r.forward(director, syn.answer(501, syn.sequence() + 2, FIN | ACK));
  }

  /** During a handover, scans send handshakes, too, and may overtake their records. */
  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void aRecordThatFollowsAScansCopyLetsItsClientThroughAResetHold(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      long next = open(r, r.master, 1).synAck().sequence() + 1;
      var copy = r.master.plane.connectionStore().halfOpen();
      assertThat(r.backup.plane.connectionStore().insert(copy).inserted()).isOne();
      assertThat(r.share()).hasSize(1);

      r.backup.plane.setClock(1003);
      r.backup.plane.awaitConnections(true);
      Segment data = r.request(1, ACK, next, DATA);
      assertThat(r.forward(r.backup, data)).isEqualTo(r.forward(r.master, data));
    });
  }

  /** A director that has just started gets its first pages before it gets records. */
  @Test
  void aConnectionThatAPageCaughtBetweenTwoScansHasItsEndSentWithoutRecords() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      r.master.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), List.of()));
      ConnectionStore store = r.master.plane.connectionStore();
      for (int flags : new int[] {SYN, ACK, FIN | ACK}) {
        byte[] _ = r.forward(r.master, r.request(1, flags, 501));
      }
      long first = store.scan();
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(0, 0).connections());
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, 501));

      long _ = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(first, 0).connections());

      assertThat(states(r.backup)).containsExactly("FIN_WAIT");
    });
  }

  /** Short connections take the places of expired entries while a peer reads the whole table. */
  @Test
  void aConnectionThatNoScanHasSeenDoesNotStayEstablishedAtThePeer() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      r.master.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), List.of()));
      ConnectionStore store = r.master.plane.connectionStore();
      int clients = 200;
      IntConsumer open =
          port -> {
            for (int client = 1; client <= clients; client++) {
              byte[] _ = r.forward(r.master, r.requestFrom(client, port, SYN));
              byte[] _ = r.forward(r.master, r.requestFrom(client, port, ACK));
            }
          };
      open.accept(4000);
      long first = store.scan();
      r.master.forgetConnections();

      open.accept(4001);
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(0, 0).connections());
      for (int client = 1; client <= clients; client++) {
        byte[] _ = r.forward(r.master, r.requestFrom(client, 4001, Frame.RST));
      }
      long _ = store.scan();
      var _ = r.backup.plane.connectionStore().insert(store.readChanges(first, 0).connections());

      assertThat(r.backup.plane.connections(1000))
          .extracting(DataPlane.Connection::state)
          .doesNotContain("ESTABLISHED");
    });
  }

  /** A director that has just started gets no records until it has the whole table. */
  @Test
  void aHandoverSendsAHandshakeThatReusesAClosedEntry() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, 501));
      r.master.plane.setClock(1001.3);
      r.backup.plane.setClock(1001.3);
      byte[] _ = r.forward(r.master, r.request(1, SYN, 0).next(70_000, 0, SYN));
      r.copyTable();

      var _ = r.backup.plane.connectionStore().insert(r.master.plane.connectionStore().halfOpen());

      assertThat(states(r.backup)).containsExactly("SYN_RECV");
    });
  }

  /** The server answers a SYN that has passed before the entry ended, as after a takeover. */
  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void aServersLateSynAckDoesNotCompeteWithTheCookie(ForwardingMethod method) {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      r.apply(table("rr", Persistence.NONE, proxied, servers(method, ClientAddress.HIDDEN)));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment call = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      byte[] _ = r.forward(r.master, call.answer(500, call.sequence() + 1, SYN | ACK));
      close(r, r.master, call, cookie + 1);
      r.master.plane.setClock(1000.3);

      Segment again = r.request(1, SYN, 0).next(70_000, 0, SYN);
      long next = Segment.of(r.forward(r.master, again)).sequence() + 1;
      var _ = r.send(r.master, call.answer(9000, 70_001, SYN | ACK));

      assertThat(states(r.master)).containsExactly("TIME_WAIT");
      assertThat(Segment.of(r.forward(r.master, again.next(70_001, next, ACK))).flags())
          .isEqualTo(SYN);
    });
  }

  /** Earlier releases send a handshake back, which may arrive between the next SYN and its ACK. */
  @Test
  void anEndedEntryKeepsAnOlderCopyOutUntilTheCookieIsAnswered() {
    run(r -> {
      Features proxied = Features.NONE.withSynProxy(SynProxy.ON);
      List<Real> servers = servers(ForwardingMethod.FULLNAT, ClientAddress.HIDDEN);
      r.apply(table("rr", Persistence.NONE, proxied, servers));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment call = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      byte[] _ = r.forward(r.master, call.answer(500, call.sequence() + 1, SYN | ACK));
      List<SyncedConnection> echo = r.records();
      close(r, r.master, call, cookie + 1);
      r.master.plane.setClock(1000.3);

      Segment again = r.request(1, SYN, 0).next(70_000, 0, SYN);
      long next = Segment.of(r.forward(r.master, again)).sequence() + 1;
      var _ = r.master.plane.connectionStore().insert(older(echo, 30));

      var _ = r.send(r.master, r.request(1, Frame.RST, 0)); // the answer to a late segment

      assertThat(states(r.master)).containsExactly("TIME_WAIT");
      assertThat(Segment.of(r.forward(r.master, again.next(70_001, next, ACK))).flags())
          .isEqualTo(SYN);
    });
  }

  @Test
  void aHandshakeThatAPeerSendsBackChangesNothing() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.FULLNAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      int first = open(r, r.master, 1).syn().port();
      assertThat(r.share()).hasSize(1);
      var echo = r.backup.plane.connectionStore().halfOpen();
      r.master.plane.setClock(1001);

      assertThat(r.master.plane.connectionStore().insert(echo).inserted()).isOne();

      // The next slot may be the peer's.
      assertThat(open(r, r.master, 2).syn().port()).isBetween(first + 1, first + 2);
      assertThat(r.records()).hasSize(1);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "NAT", "FULLNAT"})
  void anEchoedHandshakeDoesNotReopenAnEndedConnection(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      long next = 501;
      if (method.translates()) {
        next = open(r, r.master, 1).synAck().sequence() + 1;
      } else {
        byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      }
      assertThat(r.share()).hasSize(1);
      var echo = r.backup.plane.connectionStore().halfOpen();
      byte[] _ = r.forward(r.master, r.request(1, ACK, next));
      byte[] _ = r.forward(r.master, r.request(1, Frame.FIN | ACK, next));
      List<String> closing = states(r.master);
      r.master.plane.setClock(1000.05);

      assertThat(r.master.plane.connectionStore().insert(echo).inserted()).isOne();
      assertThat(states(r.master)).isEqualTo(closing);

      r.master.plane.awaitConnections(true);
      r.master.plane.setClock(1003);
      assertThat(r.master.plane.connectionStore().insert(echo).inserted()).isOne();
      assertThat(states(r.master)).as("after a long way, in a handover").isEqualTo(closing);

      r.master.plane.awaitConnections(false);
      assertThat(r.master.plane.connectionStore().insert(echo).inserted()).isOne();
      assertThat(states(r.master)).as("after the handover").isEqualTo(closing);
    });
  }

  /** A new master sends its whole table, with the copies that it has just got from the old one. */
  @ParameterizedTest
  @EnumSource(names = {"DR", "NAT", "FULLNAT"})
  void aCopyWithoutAStampThatCrossesTheEndDoesNotReopenAConnection(ForwardingMethod method) {
    run(r -> {
      r.sendWithoutStamps();
      r.apply(table(method));
      long next = 501;
      if (method.translates()) {
        next = open(r, r.master, 1).synAck().sequence() + 1;
      } else {
        byte[] _ = r.forward(r.master, r.request(1, SYN, 0));
      }
      assertThat(r.share()).hasSize(1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, next));
      ConnectionStore store = r.master.plane.connectionStore();
      List<SyncedConnection> echo = r.table(r.master);
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, next));
      List<String> closing = states(r.master);
      r.master.plane.awaitConnections(true);
      r.master.plane.setClock(1000.05);

      assertThat(store.insert(echo).inserted()).isOne();
      assertThat(states(r.master)).isEqualTo(closing);

      r.master.plane.setClock(1001);
      assertThat(store.insert(echo).inserted()).isOne();
      assertThat(states(r.master)).as("a later one is new").containsExactly("ESTABLISHED");
    });
  }

  /** The client uses its port again just before the VIP moves. */
  @Test
  void theCopyOfTheNextConnectionReplacesARecentEndInAHandover() {
    run(r -> {
      List<Real> one = List.of(server(11, ForwardingMethod.NAT, ClientAddress.HIDDEN));
      r.apply(table("rr", Persistence.NONE, Features.NONE, one));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      close(r, r.master, first, 501);
      r.copyTable();
      r.master.plane.setClock(1000.4);
      r.backup.plane.setClock(1000.4);
      Opened _ = open(r, r.master, 1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      r.backup.plane.awaitConnections(true);

      r.copyTable();

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  private static List<SyncedConnection> older(List<SyncedConnection> copies, int hundredths) {
    return copies.stream().map(copy -> copy.agedBy(hundredths)).toList();
  }

  /** The reset hold of a handover may be over when the copy comes, or be another director's. */
  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void aDelayedCopyDoesNotReopenAConnectionThatHasEndedSince(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      long next = open(r, r.master, 1).synAck().sequence() + 1;
      assertThat(r.records()).hasSize(1);
      byte[] _ = r.forward(r.master, r.request(1, ACK, next));
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      List<SyncedConnection> copy = store.readChanges(0, 0).connections();
      r.master.plane.setClock(1000.1);
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, next));

      r.master.plane.setClock(1002);
      assertThat(store.insert(older(copy, 200)).inserted()).isOne();
      assertThat(states(r.master)).containsExactly("CLOSE_WAIT");
    });
  }

  @ParameterizedTest
  @CsvSource({"NAT, 2", "FULLNAT, 2", "FULLNAT, 1"})
  void aDelayedCopyOfAnEndDoesNotReplaceTheClientsNextConnection(
      ForwardingMethod method, int servers) {
    run(r -> {
      List<Real> all = servers(method, ClientAddress.HIDDEN).subList(0, servers);
      r.apply(table("rr", Persistence.NONE, Features.NONE, all));
      Segment first = open(r, r.master, 1).syn();
      byte[] _ = r.forward(r.master, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.master, r.request(1, FIN | ACK, 501));
      byte[] _ = r.forward(r.master, first.answer(501, first.sequence() + 2, FIN | ACK));
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      List<SyncedConnection> end = store.readChanges(0, 0).connections();
      r.master.plane.setClock(1000.2);
      Opened _ = open(r, r.master, 1);
      Segment data = r.request(1, ACK, 501, DATA);
      byte[] before = r.forward(r.master, data);

      r.master.plane.setClock(1001);
      assertThat(store.insert(older(end, 100)).inserted()).isOne();
      assertThat(r.forward(r.master, data)).isEqualTo(before);
      assertThat(r.records()).hasSize(2);
    });
  }

  @Test
  void whatSyncSkipsHasNoRecordAndDoesNotWait() {
    run(r -> {
      List<Real> servers = servers(ForwardingMethod.DR, ClientAddress.HIDDEN);
      r.apply(table("maglev", Persistence.NONE, Features.NONE, servers));
      IpvsSysctls.Builder knobs = r.backup.plane.sysctls().toBuilder();
      assertThat(knobs.set("sloppy_tcp", 1)).isTrue();
      r.backup.plane.setSysctls(knobs.build());
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan(Set.of(key()));
      long _ = store.scan(Set.of(key()));
      int server = r.send(r.master, r.request(1, SYN, 0)).server();
      assertThat(r.records()).isEmpty();
      Outcome moved = r.send(r.backup, r.request(1, ACK, 501));
      assertThat(moved.forwarded(hook)).isTrue();
      assertThat(moved.server()).isEqualTo(server);

      long _ = store.scan(Set.of());
      byte[] _ = r.forward(r.master, r.request(2, SYN, 0));
      assertThat(r.records()).hasSize(1);
    });
  }

  @Test
  void aFloodPausesRecordsUntilItEnds() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      byte[] frame = r.frame(r.request(1, SYN, 0));
      r.detach();
      for (int i = 0; i < 25_200; i++) {
        Outcome _ = r.master.send(hook, frame);
      }
      r.attach();
      r.master.plane.setClock(1000.9);
      byte[] _ = r.forward(r.master, r.request(2, SYN, 0));
      assertThat(r.records()).isEmpty();
      assertThat(r.probe).isEqualTo(Kind.PAUSED);

      r.master.plane.setClock(1001.1);
      byte[] _ = r.forward(r.master, r.request(3, SYN, 0));
      assertThat(r.records())
          .extracting(SyncedConnection::state)
          .containsExactly(ConnectionState.SYN_RECV);
      assertThat(r.probe).isEqualTo(Kind.PROBE);
    });
  }

  @Test
  void anUnknownConnectionIsResetAfterASecond() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      Segment first = r.request(1, ACK, 501);
      Segment second = r.request(2, FIN | ACK, 501);
      assertThat(r.send(r.backup, first).dropped(hook)).isTrue();
      r.backup.plane.setClock(1000.9);
      assertThat(r.send(r.backup, first).dropped(hook)).isTrue();
      assertThat(r.send(r.backup, second).dropped(hook)).isTrue();
      r.backup.plane.setClock(1001.1);
      assertThat(r.send(r.backup, first).passed(hook)).isTrue();
      assertThat(r.send(r.backup, second).dropped(hook)).isTrue();
      r.backup.plane.setClock(1200);
      assertThat(r.send(r.backup, second).passed(hook)).isTrue();
      assertThat(r.backup.verdict(Verdict.AWAITED)).isEqualTo(4);

      r.backup.plane.configureSyncRecords(PlaneSyncSettings.OFF);
      assertThat(r.send(r.backup, r.request(3, ACK, 501)).passed(hook)).as("without sync").isTrue();
    });
  }

  @Test
  void aProgramThatTakesOverTheAddressOfARemovedServiceGetsEverySegmentAtOnce() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      r.apply(ServiceTable.empty());
      assertThat(r.send(r.backup, r.request(1, SYN, 0)).passed(hook)).isTrue();
      assertThat(r.send(r.backup, r.request(1, ACK, 501)).passed(hook)).as("with sync").isTrue();

      r.backup.plane.awaitConnections(true);
      assertThat(r.send(r.backup, r.request(2, SYN, 0)).passed(hook)).isTrue();
      assertThat(r.send(r.backup, r.request(2, ACK, 501)).passed(hook))
          .as("after a takeover")
          .isTrue();
    });
  }

  @Test
  void aConnectionThatWeEndIsResetAtOnce() {
    run(r -> {
      r.apply(table(ForwardingMethod.DR));
      IpvsSysctls.Builder knobs = r.backup.plane.sysctls().toBuilder();
      assertThat(knobs.set("expire_nodest_conn", 1)).isTrue();
      r.backup.plane.setSysctls(knobs.build());
      byte[] _ = r.forward(r.backup, r.request(1, SYN, 0));
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));
      r.backup.apply(table("rr", Persistence.NONE, Features.NONE, List.of()));
      for (int segment = 0; segment < 2; segment++) {
        assertThat(r.send(r.backup, r.request(1, ACK, 501)).passed(hook)).isTrue();
      }
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void anUnknownReplyWaitsWhileAPeerOpensConnections(ForwardingMethod method) {
    run(r -> {
      r.apply(table(method));
      Opened early = open(r, r.master, 1);
      assertThat(r.send(r.backup, early.reply()).passed(hook)).as("no peer is active").isTrue();
      assertThat(r.share()).hasSize(1);

      Opened late = open(r, r.master, 2);
      assertThat(r.send(r.backup, late.reply()).dropped(hook)).isTrue();
      assertThat(r.share()).hasSize(1);
      byte[] _ = r.forward(r.backup, late.reply());
    });
  }

  @Test
  void aClientThatConnectsToANatServerDirectlyDoesNotWait() {
    run(r -> {
      r.apply(table(ForwardingMethod.NAT));
      Opened _ = open(r, r.master, 1);
      assertThat(r.share()).hasSize(1);
      for (int flags : new int[] {SYN | ACK, ACK}) {
        var direct =
            new Segment(
                family.server,
                80,
                family.clients + 7,
                5000,
                7,
                8,
                flags,
                RecordRig.NONE,
                RecordRig.NONE);
        assertThat(r.send(r.backup, direct).passed(hook)).isTrue();
      }
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPortsLastClientDoesNotGetItsNextOnesReplies(boolean contest) {
    run(r -> {
      r.apply(table(ForwardingMethod.FULLNAT));
      Opened last = open(r, r.master, 1);
      assertThat(r.share()).hasSize(1);
      byte[] _ = r.forward(r.backup, r.request(1, ACK, 501));
      byte[] _ = r.forward(r.backup, r.request(1, RST, 0));
      r.backup.plane.setClock(contest ? 1005 : 1001);
      r.backup.plane.awaitConnections(contest);
      assertThat(r.send(r.backup, last.reply()).dropped(hook)).isTrue();

      r.backup.plane.setClock(1006);
      r.backup.plane.awaitConnections(false);
      byte[] _ = r.forward(r.backup, last.reply());
    });
  }
}
