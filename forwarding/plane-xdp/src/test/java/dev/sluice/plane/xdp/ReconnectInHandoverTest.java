package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.Frame.ACK;
import static dev.sluice.plane.xdp.Frame.FIN;
import static dev.sluice.plane.xdp.Frame.SYN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A full NAT connection ends while its VIP moves, and the client connects again from the same port
 * before the new master has heard of that end.
 */
@Tag("xdp")
@Tag("netns")
@ParameterizedClass
@CsvSource({"XDP, IPV4", "TC, IPV6"})
class ReconnectInHandoverTest {
  private static final double START = 1000;
  @RegisterExtension static final ClassWideNet NET = new ClassWideNet();

  @Parameter(0)
  Hook hook = Hook.XDP;

  @Parameter(1)
  Family family = Family.IPV4;

  /** Runs a test with an all-port service, whose backup is about to take over. */
  private void run(Consumer<RecordRig> test) {
    String network = family == Family.IPV4 ? "10.2.0." : "2001:db8:2::";
    var fullNat = new FullNat(List.of(Rig.ip(network + 254)), ClientAddress.PROXY_V1);
    var key = new RealKey(Rig.ip(network + 11), 0);
    var service =
        new ServiceTable.Service(
            Rig.key(Protocol.TCP, family.vip, 0),
            Scheduling.of("rr"),
            new Persistence(60, family == Family.IPV4 ? 32 : 128),
            Features.NONE.withRedispatch(true),
            List.of(
                new Real(
                    key,
                    1,
                    ForwardingMethod.FULLNAT,
                    0,
                    0,
                    Tunnel.ipip(),
                    fullNat,
                    Exclusion.NONE)));
    RecordRig.run(
        NET.get(),
        hook,
        family,
        r -> {
          r.apply(new ServiceTable(List.of(service)));
          r.backup.plane.awaitConnections(true);
          test.accept(r);
        });
  }

  /** The segments with which the client and the server of a connection go on. */
  private record Connection(Segment clientFin, Segment serverFin, Segment serverAck) {}

  /** Connects through the master, and gives the backup the record of the handshake. */
  private static Connection connect(RecordRig r) {
    Segment syn = Segment.of(r.forward(r.master, r.request(1, SYN, 0)));
    Segment synAck = syn.answer(500, syn.sequence() + 1, SYN | ACK);
    long next = Segment.of(r.forward(r.master, synAck)).sequence() + 1;
    var _ = r.share();
    Segment header = Segment.of(r.forward(r.master, r.request(1, ACK, next)));
    long received = header.sequence() + header.data().length;
    byte[] _ = r.forward(r.master, syn.answer(501, received, ACK));
    return new Connection(
        r.request(1, FIN | ACK, next),
        syn.answer(501, received, FIN | ACK),
        syn.answer(502, received + 1, ACK));
  }

  private Segment nextSyn(int toPort) {
    return new Segment(
        family.clients + 1,
        4000,
        family.vip,
        toPort,
        70_000,
        0,
        SYN,
        RecordRig.NONE,
        RecordRig.NONE);
  }

  private static void setClocks(RecordRig r, double seconds) {
    r.master.plane.setClock(START + seconds);
    r.backup.plane.setClock(START + seconds);
  }

  private static int probes(RecordRig r) {
    r.backup.plane.onSignals();
    return r.backup.plane.takeCollisionProbes().size();
  }

  /**
   * After a simultaneous close, no probe would help, because neither side responds with a reset.
   */
  @ParameterizedTest
  @CsvSource({"true, 0.0", "true, 0.1", "false, 0.0", "false, 0.1"})
  void aConnectionHasEndedIfEachDirectorHasSeenOneFin(boolean clientAtMaster, double gap) {
    run(r -> {
      Connection first = connect(r);
      r.copyTable();
      byte[] _ = r.forward(r.master, clientAtMaster ? first.clientFin : first.serverFin);
      setClocks(r, gap);
      byte[] _ = r.forward(r.backup, clientAtMaster ? first.serverFin : first.clientFin);
      assertThat(r.send(r.backup, nextSyn(81)).forwarded(hook)).as("while half closed").isFalse();

      r.copyTable();

      assertThat(Segment.of(r.forward(r.backup, nextSyn(81))).toPort()).isEqualTo(81);
    });
  }

  @Test
  void theSameFinAtBothDirectorsLeavesTheConnectionHalfClosed() {
    run(r -> {
      Connection first = connect(r);
      r.copyTable();
      byte[] _ = r.forward(r.master, first.clientFin);
      byte[] _ = r.forward(r.backup, first.clientFin);

      r.copyTable();

      assertThat(r.send(r.backup, nextSyn(81)).forwarded(hook)).isFalse();
    });
  }

  @Test
  void theFinsOfTwoConnectionsDoNotAddUp() {
    run(r -> {
      Connection first = connect(r);
      r.copyTable();
      byte[] _ = r.forward(r.master, first.serverFin);
      byte[] _ = r.forward(r.backup, first.serverFin);
      byte[] _ = r.forward(r.backup, first.clientFin);
      Segment syn = Segment.of(r.forward(r.backup, nextSyn(80)));
      Segment synAck = syn.answer(90_000, syn.sequence() + 1, SYN | ACK);
      long next = Segment.of(r.forward(r.backup, synAck)).sequence() + 1;
      byte[] _ = r.forward(r.backup, nextSyn(80).next(70_001, next, ACK));
      byte[] _ = r.forward(r.backup, nextSyn(80).next(70_001, next, FIN | ACK));

      r.copyTable();

      assertThat(r.send(r.backup, nextSyn(81)).forwarded(hook)).isFalse();
    });
  }

  /** A server in TIME_WAIT acknowledges a probe, which would make the entry newer than its end. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noProbeKeepsTheEndOfAConnectionFromArriving(boolean stamps) {
    run(r -> {
      if (!stamps) {
        r.sendWithoutStamps();
      }
      Connection first = connect(r);
      r.copyTable();
      byte[] _ = r.forward(r.master, first.serverFin);
      byte[] _ = r.forward(r.master, first.clientFin);
      setClocks(r, 0.8);
      assertThat(r.send(r.backup, nextSyn(81)).forwarded(hook)).isFalse();
      if (probes(r) > 0) {
        byte[] _ = r.forward(r.backup, first.serverAck);
      }

      r.copyTable();

      assertThat(Segment.of(r.forward(r.backup, nextSyn(81))).toPort()).isEqualTo(81);
    });
  }

  @Test
  void anEntryWithoutAStampIsProbedIfNoEndArrivesWithinASecond() {
    run(r -> {
      r.sendWithoutStamps();
      Connection _ = connect(r);
      r.copyTable();
      setClocks(r, 0.8);
      assertThat(r.send(r.backup, nextSyn(81)).forwarded(hook)).isFalse();
      assertThat(probes(r)).isZero();

      setClocks(r, 1.9);
      assertThat(r.send(r.backup, nextSyn(81)).forwarded(hook)).isFalse();
      assertThat(probes(r)).isOne();
    });
  }

  /** By its time, a late copy of the first connection could replace the second. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void withoutStampsAPortThatWasJustInUseWaitsForASecond(boolean stamps) {
    run(r -> {
      if (!stamps) {
        r.sendWithoutStamps();
      }
      Connection first = connect(r);
      byte[] _ = r.forward(r.master, first.serverFin);
      byte[] _ = r.forward(r.master, first.clientFin);
      r.copyTable();
      assertThat(r.send(r.backup, nextSyn(80)).forwarded(hook)).isEqualTo(stamps);

      setClocks(r, 1.0);
      assertThat(r.send(r.backup, nextSyn(80)).forwarded(hook)).isTrue();
    });
  }

  @Test
  void withoutStampsASegmentWaitsOnlyWhileRecordsArrive() {
    run(r -> {
      r.sendWithoutStamps();
      Connection first = connect(r);
      assertThat(r.send(r.backup, first.clientFin).forwarded(hook)).isFalse();

      setClocks(r, 0.2);
      assertThat(r.send(r.backup, first.clientFin).forwarded(hook)).isTrue();
    });
  }

  /** The backup has only the record of the first connection, whose local port the second keeps. */
  @Test
  void theEndOfAConnectionDoesNotReplaceTheNextHandshake() {
    run(r -> {
      Connection first = connect(r);
      setClocks(r, 0.1);
      byte[] _ = r.forward(r.master, first.serverFin);
      byte[] _ = r.forward(r.master, first.clientFin);
      setClocks(r, 0.2);
      Segment syn = Segment.of(r.forward(r.backup, nextSyn(80)));
      r.copyTable();
      r.backup.plane.awaitConnections(false);

      // The server and the client retransmit at the same time.
      setClocks(r, 3.2);
      Segment synAck = syn.answer(90_000, syn.sequence() + 1, SYN | ACK);
      long next = Segment.of(r.forward(r.backup, synAck)).sequence() + 1;
      byte[] _ = r.forward(r.backup, nextSyn(80));
      byte[] _ = r.forward(r.backup, synAck);

      Segment ack = nextSyn(80).next(70_001, next, ACK);
      assertThat(Segment.of(r.forward(r.backup, ack)).acknowledges()).isEqualTo(90_001);
    });
  }
}
