package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.EbpfServiceRules;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.ExpiredConnectionTracker;
import dev.sluice.plane.xdp.connection.IdleClientProber;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Two servers, the first of which gets weight 0: as the operator drains it, or as it is known to be
 * dead and {@code inhibit_on_failure} leaves it in the table.
 */
@Tag("xdp")
class LostServerTest {
  private static final Real FIRST = Rig.real(11, 1);
  private static final Real SECOND = Rig.real(12, 1);
  private static final Real DRAINED = Rig.real(11, 0);
  private static final Real DEAD = FIRST.asFailed();
  private static final Persistence FIVE_MINUTES = new Persistence(300, 32);

  private static ServiceTable table(
      VirtualServer.Key key,
      String scheduler,
      Persistence persistence,
      LostServer lost,
      Real... r) {
    Features features =
        new Features(
            false,
            null,
            Timeouts.PLANE_DEFAULTS,
            lost,
            Access.EVERYBODY,
            0,
            SynProxy.OFF,
            Activation.ALWAYS);
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                key, Scheduling.of(scheduler), persistence, features, List.of(r))));
  }

  private static Frame packet(int port, int flags) {
    return Frame.tcp().from("198.51.100.7", port).flags(flags);
  }

  private static Frame datagram() {
    return Frame.udp().from("198.51.100.7", 4000).at("192.0.2.10", 53);
  }

  /** Opens a connection, which lives from then on. */
  private static int connect(Rig rig, Hook hook, int port) {
    Outcome out = rig.send(hook, packet(port, Frame.SYN));
    assertThat(out.forwarded(hook)).isTrue();
    assertThat(rig.send(hook, packet(port, Frame.ACK)).server()).isEqualTo(out.server());
    return out.server();
  }

  @ParameterizedTest
  @EnumSource
  void aDeadServerKeepsConnectionsAndNoPersistentClient(Hook hook) {
    try (Rig rig = Rig.open()) {
      // The second one comes later, so that the client is the first one's.
      rig.apply(table(Rig.WEB, "rr", FIVE_MINUTES, LostServer.PLANE, FIRST));
      assertThat(connect(rig, hook, 4000)).isEqualTo(11);
      rig.apply(table(Rig.WEB, "rr", FIVE_MINUTES, LostServer.PLANE, DRAINED, SECOND));
      assertThat(connect(rig, hook, 4001)).as("drained").isEqualTo(11);
      rig.apply(table(Rig.WEB, "rr", FIVE_MINUTES, LostServer.PLANE, DEAD, SECOND));
      assertThat(connect(rig, hook, 4002)).as("dead").isEqualTo(12);
      assertThat(rig.send(hook, packet(4000, Frame.ACK)).server()).isEqualTo(11);
      // It is back, and the client stays where he is now.
      rig.apply(table(Rig.WEB, "rr", FIVE_MINUTES, LostServer.PLANE, FIRST, SECOND));
      assertThat(connect(rig, hook, 4003)).isEqualTo(12);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aDeadServerKeepsNoDatagrams(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(table(Rig.DNS, "rr", Persistence.NONE, LostServer.PLANE, FIRST));
      assertThat(rig.send(hook, datagram()).server()).isEqualTo(11);
      rig.apply(table(Rig.DNS, "rr", Persistence.NONE, LostServer.PLANE, DRAINED, SECOND));
      assertThat(rig.send(hook, datagram()).server()).as("drained").isEqualTo(11);
      rig.apply(table(Rig.DNS, "rr", Persistence.NONE, LostServer.DROP, DEAD, SECOND));
      assertThat(rig.send(hook, datagram()).server()).as("lost_server drop").isEqualTo(11);
      rig.apply(table(Rig.DNS, "rr", Persistence.NONE, LostServer.PLANE, DEAD, SECOND));
      assertThat(rig.send(hook, datagram()).server()).as("dead").isEqualTo(12);
      assertThat(rig.plane.counters().getFirst().reals().getFirst().inactive()).isZero();
    }
  }

  /** He asks again after a second, and need not wait until his system gives up. */
  @ParameterizedTest
  @EnumSource
  void aClientWhoseServerDiedBeforeReplyingGetsAnotherServer(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.PLANE, FIRST));
      assertThat(rig.send(hook, packet(4000, Frame.SYN)).server()).isEqualTo(11);
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.PLANE, DEAD, SECOND));
      assertThat(connect(rig, hook, 4000)).isEqualTo(12);
    }
  }

  @ParameterizedTest
  @EnumSource
  void whatTheServiceSaysHoldsForEstablishedConnectionsToo(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.PLANE, FIRST));
      for (int port = 4000; port < 4003; port++) {
        assertThat(connect(rig, hook, port)).isEqualTo(11);
      }
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.DROP, DEAD, SECOND));
      assertThat(rig.send(hook, packet(4000, Frame.ACK)).server()).isEqualTo(11);
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.RESCHEDULE, DEAD, SECOND));
      assertThat(rig.send(hook, packet(4001, Frame.ACK)).server()).isEqualTo(12);
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.RESET, DEAD, SECOND));
      assertThat(rig.send(hook, packet(4002, Frame.ACK)).passed(hook)).as("to be reset").isTrue();
    }
  }

  /** Whatever the service says of servers that fail. */
  @ParameterizedTest
  @EnumSource
  void anOperatorDecidesWhenConnectionsEnd(Hook hook) {
    try (Rig rig = Rig.open()) {
      int port = 4000;
      for (LostServer lost : LostServer.values()) {
        port += 2;
        rig.apply(table(Rig.WEB, "rr", FIVE_MINUTES, lost, FIRST));
        assertThat(connect(rig, hook, port)).isEqualTo(11);
        rig.apply(
            table(
                Rig.WEB, "rr", FIVE_MINUTES, lost, FIRST.withExclusion(Exclusion.DRAINED), SECOND));
        assertThat(connect(rig, hook, port + 1)).as("persistent, %s", lost).isEqualTo(12);
        assertThat(rig.send(hook, packet(port, Frame.ACK)).server()).as("%s", lost).isEqualTo(11);
        rig.apply(
            table(
                Rig.WEB,
                "rr",
                FIVE_MINUTES,
                lost,
                FIRST.withExclusion(Exclusion.DRAIN_EXPIRED),
                SECOND));
        Outcome ended = rig.send(hook, packet(port, Frame.ACK));
        assertThat(lost == LostServer.RESCHEDULE ? ended.server() == 12 : ended.passed(hook))
            .as("to be reset, %s", lost)
            .isTrue();
      }
    }
  }

  /** IPVS refuses the clients of a server of weight 0, here only those of a drained one. */
  @ParameterizedTest
  @EnumSource
  void clientsThatAHashGivesToADeadServerAreServed(Hook hook) {
    try (Rig rig = Rig.open()) {
      for (String scheduler : List.of("sh", "mh")) {
        rig.apply(table(Rig.WEB, scheduler, Persistence.NONE, LostServer.PLANE, DEAD, SECOND));
        for (int port = 1; port < 17; port++) {
          Frame syn = Frame.tcp().from("198.51.100." + port, 5000).flags(Frame.SYN);
          assertThat(rig.send(hook, syn).server()).as(scheduler).isEqualTo(12);
        }
        rig.forgetConnections();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void withDrainUdpFlowsStayAndNewOnesGoElsewhere(Hook hook) {
    var dns = new VirtualServer.Key(Rig.WEB.address(), 53, Protocol.UDP);
    try (Rig rig = Rig.open()) {
      for (String scheduler : List.of("rr", "mh", "maglev")) {
        rig.apply(table(dns, scheduler, FIVE_MINUTES, LostServer.RESET, FIRST));
        assertThat(rig.send(hook, datagram()).server()).isEqualTo(11);
        Real keeping = FIRST.withExclusion(Exclusion.DRAINED_WITH_FLOWS);
        rig.apply(table(dns, scheduler, FIVE_MINUTES, LostServer.RESET, keeping, SECOND));
        assertThat(rig.send(hook, datagram()).server()).as(scheduler).isEqualTo(11);
        for (int client = 7; client < 23; client++) {
          Frame another = datagram().from("198.51.100." + client, 4001);
          assertThat(rig.send(hook, another).server()).as(scheduler).isEqualTo(12);
        }
        rig.apply(
            table(
                dns,
                scheduler,
                FIVE_MINUTES,
                LostServer.RESET,
                FIRST.withExclusion(Exclusion.DRAINED),
                SECOND));
        assertThat(rig.send(hook, datagram()).server()).as("without the option").isEqualTo(12);
        rig.forgetConnections();
      }
    }
  }

  /** The ticks, from 0 to 39, in which the one idle client is probed after such a change. */
  private static List<Integer> probes(LostServer lost, boolean wanted, Real... after) {
    Features features =
        table(Rig.WEB, "rr", Persistence.NONE, lost, FIRST)
            .services()
            .getFirst()
            .features()
            .withProbesIdleClients(wanted);
    try (Rig rig = Rig.open()) {
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.PLANE, FIRST));
      connect(rig, Hook.TC, 4000);
      rig.plane.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.WEB, Scheduling.of("rr"), Persistence.NONE, features, List.of(after)))));
      PlaneMaps maps = rig.plane.maps();
      var idle =
          new IdleClientProber(new ConnectionTable(maps.connections, maps.clients6, maps), maps);
      var servers = new BitSet();
      servers.set(1, 8);
      List<Integer> ticks = new ArrayList<>();
      for (int tick = 0; tick < 40; tick++) {
        rig.plane.tick();
        if (!idle.tick(servers, _ -> Rig.WEB).isEmpty()) {
          ticks.add(tick);
        }
      }
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.PLANE, FIRST, SECOND));
      assertThat(rig.send(Hook.TC, packet(4000, Frame.ACK)).server())
          .as("a probe ends no connection")
          .isEqualTo(11);
      return ticks;
    }
  }

  @Test
  void idleClientsAreProbedAFewTimesIfTheirConnectionsEnd() {
    assertThat(probes(LostServer.PLANE, true, SECOND)).containsExactly(1, 2, 4, 8, 16);
    assertThat(probes(LostServer.RESET, true, DEAD, SECOND)).containsExactly(1, 2, 4, 8, 16);
    assertThat(probes(LostServer.PLANE, true, DEAD, SECOND)).as("it may finish").isEmpty();
    assertThat(probes(LostServer.PLANE, false, SECOND)).isEmpty();
    for (Exclusion why : List.of(Exclusion.NONE, Exclusion.DRAINED, Exclusion.PAUSED)) {
      assertThat(probes(LostServer.RESET, true, FIRST.withExclusion(why), SECOND))
          .as("%s", why)
          .isEmpty();
    }
  }

  @Test
  void anExpiredConnectionIsCountedAndItsClientProbedOnlyWithNat() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(Rig.WEB, "rr", Persistence.NONE, LostServer.PLANE, FIRST));
      PlaneMaps maps = rig.plane.maps();
      var table = new ConnectionTable(maps.connections, maps.clients6, maps);
      var expired = new ExpiredConnectionTracker(table, maps.reals, _ -> Rig.WEB, () -> false);
      for (int method : List.of(Layout.METHOD_DR, Layout.METHOD_NAT)) {
        connect(rig, Hook.TC, 4000 + method);
        List<ConnectionTable.Entry> entries = new ArrayList<>();
        table.walk(entries::add);
        ConnectionTable.Entry entry = entries.getFirst();
        maps.reals.set(
            JAVA_BYTE, (long) entry.real() * Layout.Real.SIZE + Layout.Real.METHOD, (byte) method);
        int[] timeouts = new int[32];
        Arrays.fill(timeouts, 1000);
        table.sweep(
            table.bytesInUse(),
            new ConnectionTable.SweepTimes(entry.lastSeen() + 1001, timeouts, 100, 0),
            (_, _) -> {});
        assertThat(IntStream.range(0, 8).map(_ -> expired.tick().size()).sum())
            .isEqualTo(method == Layout.METHOD_NAT ? 3 : 0);
      }
      assertThat(expired.of(Rig.WEB)).isEqualTo(new DataPlane.ExpiredConnections(2, 10));
      assertThat(expired.hasProbes()).isFalse();
    }
  }

  @Test
  void theRulesAllowAsManyServersAsThePrograms() {
    assertThat(EbpfServiceRules.MAX_SERVERS).isEqualTo(Layout.MAX_POOL_LINES * Layout.POOL_LINE);
  }
}
