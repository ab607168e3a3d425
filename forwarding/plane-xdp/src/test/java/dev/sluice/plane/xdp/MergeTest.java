package dev.sluice.plane.xdp;

import static dev.sluice.config.model.forwarding.ForwardingMethod.DR;
import static dev.sluice.config.model.forwarding.ForwardingMethod.FULLNAT;
import static dev.sluice.plane.xdp.Frame.ACK;
import static dev.sluice.plane.xdp.Frame.FIN;
import static dev.sluice.plane.xdp.Frame.SYN;
import static dev.sluice.plane.xdp.TwoDirectors.insert;
import static dev.sluice.plane.xdp.TwoDirectors.states;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.PlaneSpec;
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
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.TwoDirectors.Flow;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a director makes of a peer's records and copies (docs/development/merge.md). */
@Tag("xdp")
@Tag("netns")
@ParameterizedClass
@CsvSource({"XDP, IPV4", "TC, IPV6"})
class MergeTest {
  @RegisterExtension static final ClassWideNet NET = new ClassWideNet();

  @Parameter(0)
  Hook hook = Hook.XDP;

  @Parameter(1)
  Family family = Family.IPV4;

  private void run(BiConsumer<RecordRig, TwoDirectors> test) {
    RecordRig.run(NET.get(), hook, family, r -> test.accept(r, new TwoDirectors(r)));
  }

  /** All of it happens within one tick of the clock, so only the stamps show the order. */
  @ParameterizedTest
  @EnumSource(names = {"DR", "NAT", "FULLNAT"})
  void theOrderOfRecordsAndCopiesDoesNotMatter(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      List<SyncedConnection> messages = new ArrayList<>();
      Flow last = null;
      for (int i = 1; i <= 3; i++) {
        if (last != null) {
          d.close(r.master, last);
          messages.addAll(r.table(r.master));
        }
        last = d.open(r.master, 4000, i * 100_000L);
        messages.addAll(r.records());
        messages.addAll(r.table(r.master));
      }
      assertThat(messages).hasSize(8);
      Segment data = last.request(ACK);
      Outcome expected = r.send(r.master, data);

      var random = new Random(1);
      for (int round = 0; round < 100; round++) {
        r.backup.forgetConnections();
        Collections.shuffle(messages, random);
        messages.forEach(message -> insert(r.backup, List.of(message)));

        assertThat(states(r.backup)).as("after %s", messages).containsExactly("ESTABLISHED");
        assertThat(r.send(r.backup, data).bytes()).isEqualTo(expected.bytes());
      }
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void aRecordSurvivesTheEndOfThePreviousConnectionThatItHasOvertaken(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      d.close(r.master, d.open(r.master, 4000, 100));
      List<SyncedConnection> end = r.table(r.master);
      Flow next = d.begin(r.master, 4000, 80, 100_000);

      var _ = r.share();
      insert(r.backup, end);

      assertThat(r.forward(r.backup, next.request(ACK)))
          .isEqualTo(r.forward(r.master, next.request(ACK)));
    });
  }

  @Test
  void aConnectionThatFollowsAnEndAtOnceIsEstablishedAtTheNewMaster() {
    run((r, d) -> {
      d.serve(DR);
      d.close(r.master, d.open(r.master, 4000, 100));
      r.copyTable();
      Flow next = d.begin(r.master, 4000, 80, 100_000);

      var _ = r.share();
      d.send(r.backup, next.request(ACK));

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {FIN | ACK, Frame.RST | ACK})
  void anEndThatOvertakesItsConnectionCountsAtBothDirectors(int flags) {
    run((r, d) -> {
      d.serve(DR);
      d.close(r.master, d.open(r.master, 4000, 100));
      r.copyTable();
      Flow next = d.open(r.master, 4000, 100_000);
      var _ = r.records();
      r.backup.plane.awaitConnections(true);
      r.setClocks(1000.01);
      ConnectionStore store = r.backup.plane.connectionStore();
      d.send(r.backup, next.request(flags));
      long sent = store.scan();

      r.copyTable();
      long _ = store.scan();
      insert(r.master, store.readChanges(sent, 0).connections());

      String ended = flags == (FIN | ACK) ? "FIN_WAIT" : "CLOSE";
      assertThat(states(r.backup)).containsExactly(ended);
      assertThat(states(r.master)).containsExactly(ended);
    });
  }

  @Test
  void aForgedResetIsUndoneAtThePeerToo() {
    run((r, d) -> {
      d.serve(DR);
      Flow flow = d.open(r.master, 4000, 100);
      var _ = r.records();
      d.send(r.master, flow.request(Frame.RST));
      List<SyncedConnection> reset = r.table(r.master);
      insert(r.backup, reset);
      d.send(r.master, flow.request(ACK));

      r.copyTable();
      insert(r.backup, reset);

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  /** The other director does not know the connection, and gets a forged or a stray segment. */
  @ParameterizedTest
  @ValueSource(ints = {SYN, ACK})
  void whatADirectorHasNotProvedReplacesNoEstablishedEntry(int flags) {
    run((r, d) -> {
      d.serve(DR);
      var sloppy = new PlaneSpec(List.of(new LvsSetting("sloppy_tcp", 1)), 0, 0, 0);
      r.master.plane.setSysctls(IpvsSysctls.of(sloppy));
      r.master.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), List.of()));
      Flow _ = d.open(r.backup, 3999, 100);
      Flow live = d.open(r.backup, 4000, 100);
      var _ = r.send(r.master, live.request(flags)); // It waits for a record at first.
      r.setClocks(1001.1);
      assertThat(r.send(r.master, live.request(flags)).server()).isNotEqualTo(live.server());

      insert(r.backup, FullNatTakeoverTest.shared(r.master.plane.connectionStore()));

      assertThat(r.send(r.backup, live.request(ACK)).server()).isEqualTo(live.server());
    });
  }

  @Test
  void aHandshakeWithoutAStampReplacesNoEstablishedEntryEither() {
    run((r, d) -> {
      d.serve(DR);
      Flow _ = d.open(r.backup, 3999, 100);
      Flow live = d.open(r.backup, 4000, 100);
      r.setClocks(1001);
      assertThat(r.send(r.master, live.syn()).server()).isNotEqualTo(live.server());

      insert(r.backup, r.records().stream().map(RecordRig::withoutStamp).toList());
      insert(
          r.backup,
          r.master.plane.connectionStore().halfOpen().stream()
              .map(RecordRig::withoutStamp)
              .toList());

      assertThat(r.send(r.backup, live.request(ACK)).server()).isEqualTo(live.server());
    });
  }

  /** The dead master has sent only the records of its last connections, and not their ends. */
  @Test
  void orphansDoNotKeepNewClientsFromTheirServer() {
    run((r, d) -> {
      d.serveByLeastConnections(family == Family.IPV4 ? 12 : 0x12);
      IntStream.range(4000, 4020).forEach(port -> d.close(r.master, d.open(r.master, port, 100)));
      var _ = r.share();
      d.serveByLeastConnections(0);

      r.backup.plane.connectionStore().keepOrphans(Duration.ZERO, Duration.ofSeconds(5));

      Map<Integer, Long> shares =
          IntStream.range(5000, 5020)
              .mapToObj(port -> d.open(r.backup, port, 100).server())
              .collect(groupingBy(server -> server, counting()));
      assertThat(shares.values()).containsExactly(10L, 10L);
    });
  }

  @Test
  void aLateDuplicateOfTheSynLeavesItsConnectionEstablished() {
    run((r, d) -> {
      d.serve(DR);
      d.close(r.master, d.open(r.master, 4000, 100));
      Flow flow = d.begin(r.master, 4000, 80, 100_000);
      var _ = r.share();
      d.send(r.backup, flow.request(ACK));
      r.setClocks(1000.1);

      d.send(r.master, flow.syn());
      var _ = r.share();

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  /**
   * The port's previous connection has ended at the dead master, which has sent only its record.
   */
  @Test
  void anOrphanThatWasReadBeforeAReconnectLeavesTheNewOffsets() {
    run((r, _) -> {
      String network = family == Family.IPV4 ? "10.2.0." : "2001:db8:2::";
      var way = new FullNat(List.of(Rig.ip(network + 254)), ClientAddress.PROXY_V1);
      var key = new RealKey(Rig.ip(network + 11), 80);
      var server =
          new Real(key, 1, ForwardingMethod.FULLNAT, 0, 0, Tunnel.ipip(), way, Exclusion.NONE);
      Features features = Features.NONE.withSynProxy(SynProxy.ON).withRedispatch(true);
      r.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.key(Protocol.TCP, family.vip, 80),
                      Scheduling.of("rr"),
                      Persistence.NONE,
                      features,
                      List.of(server)))));
      long cookie = Segment.of(r.forward(r.master, r.request(1, SYN, 0))).sequence();
      Segment call = Segment.of(r.forward(r.master, r.request(1, ACK, cookie + 1)));
      byte[] _ = r.forward(r.master, call.answer(500, call.sequence() + 1, SYN | ACK));
      var _ = r.share();
      ConnectionStore store = r.backup.plane.connectionStore();
      SyncedConnection handshake = store.halfOpen().getFirst();

      r.setClocks(1004);
      Segment syn = Segment.of(r.forward(r.backup, r.request(1, SYN, 0).next(70_000, 0, SYN)));
      Segment synAck = syn.answer(9000, syn.sequence() + 1, SYN | ACK);
      long offered = Segment.of(r.forward(r.backup, synAck)).sequence();
      SyncedConnection orphan = handshake.withState(ConnectionState.CLOSE, -90_000);
      var _ = store.insert(List.of(orphan), Set.of(handshake.server().service()));

      Segment data = r.request(1, ACK, 0).next(70_001, offered + 1, ACK, (byte) 1);
      assertThat(Segment.of(r.forward(r.backup, data)).acknowledges()).isEqualTo(9001);
    });
  }

  /** This director has seen only the server's end of the port's previous connection. */
  @ParameterizedTest
  @EnumSource(names = {"HIDDEN", "PROXY_V1"})
  void aRepeatedSynAckForAPeersSynReachesItsClient(ClientAddress header) {
    run((r, d) -> {
      d.serveBehindSynProxy(FULLNAT, header);
      Flow old = d.connect(r.backup, 100);
      d.send(r.backup, old.reply(FIN | ACK));
      r.setClocks(1003);
      Segment synAck = old.atServer().answer(9000, 200_001, SYN | ACK);

      Segment first = Segment.of(r.forward(r.backup, synAck));
      r.setClocks(1004);
      Segment repeated = Segment.of(r.forward(r.backup, synAck));

      assertThat(List.of(first.flags(), repeated.flags())).containsOnly(SYN | ACK);
      assertThat(repeated.sequence()).isEqualTo(first.sequence());
    });
  }

  private static Flow orphan(TwoDirectors d) {
    Flow flow = d.begin(d.rig().master, 4000, 80, 100);
    var _ = d.rig().share();
    d.rig().backup.plane.connectionStore().keepOrphans(Duration.ZERO, Duration.ofSeconds(5));
    return flow;
  }

  @ParameterizedTest
  @CsvSource({"3, true", "90, false"})
  void aSynOnAnOrphanStaysWithADrainedServerOnlyIfItCanBeARetransmission(int age, boolean stays) {
    run((r, d) -> {
      d.serve(DR);
      Flow flow = orphan(d);
      d.serve(DR, 80, Persistence.NONE, flow.server(), Exclusion.DRAINED);
      r.setClocks(1000 + age);

      Outcome out = r.send(r.backup, flow.syn());

      assertThat(out.forwarded(hook)).isTrue();
      assertThat(out.server() == flow.server()).isEqualTo(stays);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void theServersSegmentKeepsAnOrphanAlive(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      Flow flow = orphan(d);

      d.send(r.backup, flow.reply(ACK));
      r.setClocks(1030);

      assertThat(r.send(r.backup, flow.reply(ACK)).forwarded(hook)).isTrue();
    });
  }

  /** It may be the retransmission of a SYN that has met a stale entry. */
  @Test
  void aSynOnAnEstablishedEntryStaysWithADrainedServer() {
    run((r, d) -> {
      d.serve(DR);
      Flow flow = d.open(r.backup, 4000, 100);
      d.serve(DR, 80, Persistence.NONE, flow.server(), Exclusion.DRAINED);

      assertThat(r.send(r.backup, flow.syn()).server()).isEqualTo(flow.server());
    });
  }

  @Test
  void aMasterThatSharesOtherServicesReportsATemplateThatACopyHasMoved() {
    run((r, d) -> {
      d.serve(DR, 80, d.sticky(), 0);
      Flow own = d.open(r.master, 4000, 100);
      var _ = r.records();
      d.serve(DR, 80, d.sticky(), own.server());
      r.setClocks(1001);
      Flow other = d.open(r.backup, 4001, 100);
      d.serve(DR, 80, d.sticky(), 0);
      ConnectionStore store = r.master.plane.connectionStore();
      store.setShared(true);
      long sent = store.scan();

      insert(r.master, r.table(r.backup));
      long _ = store.scan();

      assertThat(store.readChanges(sent, 0).connections())
          .filteredOn(c -> c.state().isTemplate())
          .extracting(c -> c.server().real().address().getAddress())
          .singleElement()
          .satisfies(
              address -> assertThat((int) address[address.length - 1]).isEqualTo(other.server()));
    });
  }

  @Test
  void theRecordOfAHandshakeWithADrainedServerLeavesTheTemplate() {
    run((r, d) -> {
      d.serve(DR, 80, d.sticky(), 0);
      Flow waiting = d.begin(r.master, 4000, 80, 100);
      d.serve(DR, 80, d.sticky(), waiting.server());
      Flow moved = d.open(r.master, 4001, 100);
      var _ = r.share();
      r.copyTable();
      r.setClocks(1001);
      d.serve(DR, 80, d.sticky(), 0);
      assertThat(r.send(r.master, waiting.syn()).server()).isEqualTo(waiting.server());

      assertThat(r.share()).hasSize(1);

      assertThat(d.open(r.backup, 4002, 100).server()).isEqualTo(moved.server());
    });
  }

  private static void setPortCursors(Rig director, int position) {
    director
        .plane
        .maps()
        .fullNatSources
        .asSlice(0, 4L * Layout.FnatSource.SIZE)
        .elements(MemoryLayout.sequenceLayout(Layout.FnatSource.SIZE / 4, JAVA_INT))
        .forEach(source -> source.set(JAVA_INT, Layout.FnatSource.PORT_CURSOR, position));
  }

  /** A server's cursor gets to such ports if its slots overlap with those of another server. */
  @Test
  void aPortIsNotTakenBeforeThePeerCanKnowOfItsEnd() {
    run((r, d) -> {
      d.serve(FULLNAT, 80, d.sticky(), 0);
      setPortCursors(r.master, 7);
      List<Flow> flows =
          IntStream.range(4000, 4010).mapToObj(p -> d.open(r.master, p, 100)).toList();
      r.copyTable();
      flows.forEach(flow -> d.close(r.master, flow));
      var _ = r.records();
      setPortCursors(r.master, 7);

      Flow next = d.begin(r.master, 5000, 80, 100);
      var _ = r.share();

      assertThat(Segment.of(r.forward(r.backup, next.request(ACK))).port())
          .isEqualTo(next.atServer().port())
          .isNotIn(flows.stream().map(flow -> flow.atServer().port()).toList());
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "FULLNAT"})
  void aCopyWaitsForAnotherCpusLock(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      Flow _ = d.open(r.master, 4000, 100);
      var _ = r.records();
      List<SyncedConnection> copies = r.table(r.master);
      insert(r.backup, copies); // loads the program
      r.backup.forgetConnections();
      MemorySegment locks = r.backup.plane.maps().map(Layout.LOCKS_MAP).mmap().fill((byte) 1);
      Thread importer = Thread.currentThread();
      var done = new AtomicBoolean();
      var holder =
          CompletableFuture.runAsync(() -> {
            while (!done.get() && importer.getState() != Thread.State.TIMED_WAITING) {
              Thread.onSpinWait();
            }
            locks.fill((byte) 0);
          });

      int rejected = r.backup.plane.connectionStore().insert(copies).tableFull();
      done.set(true);
      holder.join();

      assertThat(rejected).isZero();
      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  @Test
  void aPeerThatReportsAForgedResetIsCorrected() {
    run((r, d) -> {
      d.serve(DR);
      Flow flow = d.open(r.master, 4000, 100);
      var _ = r.records();
      r.copyTable();
      d.send(r.backup, flow.request(Frame.RST));
      r.setClocks(1001);
      d.send(r.master, flow.request(ACK));
      ConnectionStore store = r.master.plane.connectionStore();
      long _ = store.scan();
      long sent = store.scan();

      insert(r.master, r.table(r.backup));
      long _ = store.scan();
      insert(r.backup, store.readChanges(sent, 0).connections());

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }

  @Test
  void aPeersRecordDoesNotTakeThePortOfAFreshHandshake() {
    run((r, d) -> {
      d.serve(FULLNAT);
      setPortCursors(r.master, 7);
      setPortCursors(r.backup, 7);
      Flow own = d.begin(r.backup, 4000, 80, 100);
      assertThat(d.begin(r.master, 4001, 80, 100).atServer().port())
          .isEqualTo(own.atServer().port());

      insert(r.backup, r.records());

      assertThat(Segment.of(r.forward(r.backup, own.request(ACK))).port())
          .isEqualTo(own.atServer().port());
    });
  }

  @Test
  void aDirectorTakesEverySecondPortWhileItsPeerOpensConnections() {
    run((r, d) -> {
      d.serve(FULLNAT, 80, Persistence.NONE, 12);
      IntUnaryOperator parity = from -> d.begin(r.master, from, 80, 100).atServer().port() % 2;
      Flow _ = d.begin(r.backup, 3999, 80, 100);
      insert(r.master, r.backup.plane.connectionStore().halfOpen());

      assertThat(IntStream.range(4000, 4020).map(parity).distinct()).hasSize(1);
      r.setClocks(1003);
      assertThat(IntStream.range(4020, 4040).map(parity).distinct()).as("alone").hasSize(2);
      r.master.plane.connectionStore().setShared(true);
      assertThat(IntStream.range(4040, 4060).map(parity).distinct()).as("not alone").hasSize(1);
      var _ = r.records();
    });
  }

  /** With many ports, a round finds only a few ports that are newer than its index. */
  @Test
  void anEndDoesNotWaitForTheIndexOfPorts() {
    run((r, d) -> {
      d.serve(FULLNAT, 0, d.sticky(), 0);
      ConnectionStore store = r.master.plane.connectionStore();
      long sent = 0;
      for (int from : List.of(4000, 4010)) {
        for (int port = from; port < from + 8; port++) {
          Flow flow = d.begin(r.master, port, port, 100);
          d.send(r.master, flow.request(ACK));
          d.close(r.master, flow);
        }
        var _ = r.share();
        long scan = store.scan();
        insert(r.backup, store.readChanges(sent, 0).connections());
        sent = scan;
      }

      assertThat(states(r.backup)).hasSize(16).containsOnly("TIME_WAIT");
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void inAHandoverOnlyAServersAbortReachesTheClient(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      Flow flow = d.open(r.backup, 4000, 100);
      r.backup.plane.awaitConnections(true);

      assertThat(r.send(r.backup, flow.reply(Frame.RST)).forwarded(hook)).isFalse();
      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
      assertThat(r.send(r.backup, flow.reply(Frame.RST | ACK)).forwarded(hook)).isTrue();
    });
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, Long.MAX_VALUE - 1})
  void anImpossibleReadingLeavesTheClock(long reading) {
    run((r, _) -> {
      ConnectionStore store = r.master.plane.connectionStore();
      long before = store.stampClock();

      store.advanceStampClock(reading);

      assertThat(store.stampClock()).isEqualTo(before);
    });
  }

  @Test
  void theLaterConnectionWinsAlthoughThePeersClockWasAhead() {
    run((r, d) -> {
      d.serve(DR);
      ConnectionStore store = r.master.plane.connectionStore();
      store.advanceStampClock(store.stampClock() + 3_600_000_000_000L);
      r.backup.plane.connectionStore().advanceStampClock(store.stampClock());
      d.close(r.master, d.open(r.master, 4000, 100));
      var _ = r.records();
      r.setClocks(1000.001);
      Flow _ = d.open(r.backup, 4000, 100_000);

      r.copyTable();

      assertThat(states(r.backup)).containsExactly("ESTABLISHED");
    });
  }
}
