package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * If the scheduler names the same server each time, a flood's SYNs are forwarded and not
 * remembered. Here a whole flood comes in one tick of the clock.
 */
@Tag("xdp")
class HashedFloodTest {
  private static final int SYNS = 60_000;
  private static final int CLIENTS = 300;
  private static final String VIP6 = "2001:db8:9::9";

  private static void flood(Rig rig, Hook hook, byte[] syn) {
    flood(rig, hook, syn, SYNS);
  }

  private static void flood(Rig rig, Hook hook, byte[] frame, int count) {
    PacketSender.Hook at = hook == Hook.XDP ? PacketSender.Hook.XDP : PacketSender.Hook.TC;
    try (PacketSender sender = PacketSender.open(rig.plane, at)) {
      sender.useRequests(frame);
      sender.setClients(1 << 31, false);
      double _ = sender.send(hook == Hook.XDP ? rig.xdp : rig.tc(), count);
    }
  }

  private static void flood(Rig rig, Hook hook) {
    flood(rig, hook, Frame.tcp().payload(10).flags(Frame.SYN).bytes());
  }

  private static Frame anywhere(int client) {
    var random = new SplittableRandom(client);
    int address = 0xac100000 + random.nextInt(1 << 20);
    return Frame.tcp().from(address, 1024 + random.nextInt(60_000));
  }

  /** The server that a segment of this client goes to; clients are anywhere. */
  private static int send(Rig rig, Hook hook, int client, int flags) {
    return send(rig, hook, anywhere(client).flags(flags));
  }

  private static int send(Rig rig, Hook hook, Frame frame) {
    Rig.Outcome outcome = rig.send(hook, frame);
    assertThat(outcome.forwarded(hook)).as("%s", outcome.action()).isTrue();
    return outcome.server();
  }

  @ParameterizedTest
  @EnumSource
  void noClientChangesItsServer(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "mh", Rig.reals(3, 2, 1, 1)));
      int[] server = new int[2 * CLIENTS];
      for (int i = 0; i < CLIENTS; i++) {
        server[i] = send(rig, hook, i, Frame.SYN);
        assertThat(send(rig, hook, i, Frame.ACK)).isEqualTo(server[i]);
      }
      flood(rig, hook);
      assertThat(rig.verdict(Verdict.HASHED)).isGreaterThan(SYNS / 2);
      // Clients that come meanwhile get an entry with the first ACK, or on another processor with
      // the SYN.
      for (int i = CLIENTS; i < 2 * CLIENTS; i++) {
        server[i] = send(rig, hook, i, Frame.SYN);
      }
      for (int i = CLIENTS; i < 2 * CLIENTS; i++) {
        assertThat(send(rig, hook, i, Frame.ACK)).isEqualTo(server[i]);
      }
      // So other servers change nothing for it.
      rig.apply(Rig.table(Rig.WEB, "mh", Rig.reals(1, 1, 1, 1, 9, 9)));
      for (int i = 0; i < 2 * CLIENTS; i++) {
        assertThat(send(rig, hook, i, Frame.ACK)).isEqualTo(server[i]);
      }
    }
  }

  /** It may be another director's connection, which the hash's server would reset. */
  @ParameterizedTest
  @EnumSource
  void anAckOpensNothingWhileConnectionsAreAwaited(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "mh", Rig.reals(1, 1)));
      flood(rig, hook);
      rig.plane.awaitConnections(true);
      assertThat(rig.send(hook, anywhere(1).flags(Frame.ACK)).dropped(hook)).isTrue();
      rig.plane.awaitConnections(false);
      assertThat(send(rig, hook, 1, Frame.ACK)).isIn(11, 12);
    }
  }

  @ParameterizedTest
  @EnumSource
  void noIpv6ClientChangesItsServer(Hook hook) {
    try (Rig rig = Rig.open()) {
      List<Real> reals = new ArrayList<>();
      for (int i = 1; i <= 3; i++) {
        var key = new ServiceTable.RealKey(Rig.ip("2001:db8:2::1" + i), 80);
        reals.add(new Real(key, 1, ForwardingMethod.DR));
      }
      rig.apply(Rig.table(Rig.key(Protocol.TCP, VIP6, 80), "maglev", reals));
      flood(rig, hook, frame6(0, Frame.SYN));
      assertThat(rig.verdict(Verdict.HASHED)).isGreaterThan(SYNS / 2);
      for (int i = 1; i < CLIENTS; i++) {
        int server = rig.send(hook, frame6(i, Frame.SYN)).server();
        Rig.Outcome answer = rig.send(hook, frame6(i, Frame.ACK));
        assertThat(answer.forwarded(hook)).isTrue();
        assertThat(answer.server()).isEqualTo(server);
      }
    }
  }

  /** 80 bytes, as the sender of floods wants them. */
  private static byte[] frame6(int client, int flags) {
    String from = "2001:db8:c::" + Integer.toHexString(1 + client);
    byte[] segment = Ip6.tcp(from, 1024 + client, VIP6, 80, flags, 6);
    return Ip6.frame(Ip6.packet(from, VIP6, Ip6.TCP, 64, segment));
  }

  @Test
  void endsWithTheFloodAndWaitsForItsHandshakes() {
    List<PlaneEvent> events = new ArrayList<>();
    try (Rig rig = Rig.open()) {
      rig.plane.setListener(events::add);
      rig.apply(Rig.table(Rig.WEB, "sh", Rig.reals(1, 1)));
      flood(rig, Hook.XDP);
      rig.plane.tick();
      rig.plane.tick();
      assertThat(events).containsExactly(new PlaneEvent.Flood(Rig.WEB, false));
      long hashed = rig.verdict(Verdict.HASHED);
      rig.plane.setClock(1000.5);
      int server = send(rig, Hook.XDP, 1, Frame.SYN);
      assertThat(rig.verdict(Verdict.HASHED)).isEqualTo(hashed);
      assertThat(send(rig, Hook.XDP, 1, Frame.ACK)).isEqualTo(server);
      rig.plane.setClock(1059);
      int _ = send(rig, Hook.XDP, 2, Frame.ACK);
      rig.plane.tick();
      assertThat(events)
          .containsExactly(
              new PlaneEvent.Flood(Rig.WEB, false), new PlaneEvent.Flood(Rig.WEB, true));
      rig.plane.setClock(1062);
      Frame late = Frame.tcp().from(0xac100003, 1027).flags(Frame.ACK);
      assertThat(rig.send(Hook.XDP, late).passed(Hook.XDP)).isTrue();
    }
  }

  /**
   * Else its server would be another one as soon as the servers change: for four in five here. All
   * entries of the full table are equally young.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCompletedHandshakeIsTrackedDespiteForgedAcks(boolean inARow) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "mh", Rig.reals(1, 1, 1, 1)));
      flood(rig, Hook.XDP);
      flood(rig, Hook.XDP, Frame.tcp().payload(10).flags(Frame.ACK).bytes(), 14_000);
      int[] server = new int[CLIENTS];
      for (int i = 0; i < CLIENTS; i++) {
        Frame client = inARow ? Frame.tcp().from(0xac100000 + i, 1024 + i) : anywhere(i);
        server[i] = send(rig, Hook.XDP, client.flags(Frame.SYN));
        assertThat(send(rig, Hook.XDP, client.flags(Frame.ACK))).isEqualTo(server[i]);
      }
      rig.apply(Rig.table(Rig.WEB, "mh", Rig.reals(1, 1, 1, 1, 9, 9)));
      int moved = 0;
      for (int i = 0; i < CLIENTS; i++) {
        Frame client = inARow ? Frame.tcp().from(0xac100000 + i, 1024 + i) : anywhere(i);
        moved += send(rig, Hook.XDP, client.flags(Frame.ACK)) == server[i] ? 0 : 1;
      }
      assertThat(moved).isLessThan(CLIENTS / 100);
    }
  }

  @Test
  void aBlockedClientIsNotHashed() {
    var service = SampleServices.of(Rig.WEB, "mh", Rig.reals(1, 1));
    var blocked = new ServiceTable.Prefix(Rig.ip("172.16.0.0"), 12);
    try (Rig rig = Rig.open()) {
      rig.apply(
          new ServiceTable(
              List.of(service), List.of(), new ServiceTable.Blocked(List.of(blocked), Map.of())));
      flood(rig, Hook.XDP);
      assertThat(rig.verdict(Verdict.HASHED)).isPositive();
      assertThat(rig.send(Hook.XDP, anywhere(1).flags(Frame.SYN)).dropped(Hook.XDP)).isTrue();
    }
  }

  private static Stream<ServiceTable.Service> whoRemember() {
    VirtualServer.Key web = Rig.WEB;
    Real server = Rig.real(11, 1);
    Real limited =
        SampleServers.of(server.key(), 1, ForwardingMethod.DR, 1_000_000, 0, Tunnel.ipip());
    return Stream.of(
        SampleServices.of(web, "rr", List.of(server)),
        SampleServices.of(web, "mh", List.of(limited)),
        SampleServices.of(web, "mh", List.of(new Real(server.key(), 1, ForwardingMethod.NAT))),
        new ServiceTable.Service(
            web,
            ServiceTable.Scheduling.of("mh"),
            new Persistence(300, 32),
            Features.NONE,
            List.of(server)));
  }

  @ParameterizedTest
  @MethodSource("whoRemember")
  void connectionsThatAHashCannotRestoreAreTracked(ServiceTable.Service service) {
    try (Rig rig = Rig.open()) {
      rig.apply(new ServiceTable(List.of(service)));
      flood(rig, Hook.XDP);
      assertThat(rig.verdict(Verdict.HASHED)).isZero();
    }
  }
}
