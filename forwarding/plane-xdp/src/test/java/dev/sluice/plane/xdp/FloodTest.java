package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A flood of spoofed SYNs at a million per second of connection time: the sender of the benchmarks
 * writes a random client into the packet, the clock advances with the packets, and Java's sweep
 * runs each second as in the daemon.
 */
@Tag("xdp")
class FloodTest {
  private static final String VIP6 = "2001:db8:9::9";
  private static final int PORT = 1024;
  private static final int ESTABLISHED = 10_000;
  private static final int SYNS_PER_SECOND = 1_000_000;
  private static final int STEPS_PER_SECOND = 10;

  /** 3 s of the flood. */
  @Test
  void noEstablishedConnectionIsLost() {
    assertThat(lostAfter(3)).isZero();
  }

  @Test
  @Tag("long")
  void noEstablishedConnectionIsLostInAMinute() {
    assertThat(lostAfter(60)).isZero();
  }

  private static String client6(int number) {
    return "2001:db8:c::" + Integer.toHexString(1 + number);
  }

  private static Outcome send6(Rig rig, Hook hook, int client, int flags) {
    byte[] segment = Ip6.tcp(client6(client), PORT + client, VIP6, 80, flags, 5);
    return rig.send(hook, Ip6.frame(Ip6.packet(client6(client), VIP6, Ip6.TCP, 64, segment)));
  }

  /** When half open connections give way to others, IPv6 addresses are not stored. */
  @ParameterizedTest
  @EnumSource
  void aHalfOpenConnectionKeepsItsServerInAFlood(Hook hook) {
    int room = Rig.options().halfOpenCapacity();
    try (Rig rig = Rig.open()) {
      List<Real> reals = new ArrayList<>();
      for (int i = 1; i <= 3; i++) {
        reals.add(new Real(new RealKey(Rig.ip("2001:db8:2::1" + i), 80), 1, ForwardingMethod.DR));
      }
      rig.apply(Rig.table(Rig.key(Protocol.TCP, VIP6, 80), "rr", reals));
      for (int i = 0; i < 20 * room; i++) {
        int server = send6(rig, hook, i, Frame.SYN).server();
        if (i % 2 == 0) {
          assertThat(send6(rig, hook, i, Frame.SYN).server()).isEqualTo(server);
        }
        if (i % 10 == 0) {
          assertThat(send6(rig, hook, i, Frame.ACK).server()).isEqualTo(server);
          assertThat(send6(rig, hook, i, Frame.ACK).server()).isEqualTo(server);
        }
      }
      List<DataPlane.Connection> connections = rig.plane.connections(Integer.MAX_VALUE);
      assertThat(connections).hasSizeGreaterThan(2 * room);
      for (DataPlane.Connection c : connections) {
        // Nobody is named who was not there.
        assertThat(c.client())
            .isIn(Rig.ip(client6(c.clientPort() - PORT)), InetAddress.ofLiteral("::"));
        assertThat(c.state().equals("SYN_RECV") || !c.client().isAnyLocalAddress()).isTrue();
      }
    }
  }

  private static Frame client(int number) {
    return Frame.tcp().from(0xac100000 + number, 1024 + number);
  }

  private static int lostAfter(int seconds) {
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 20, 1 << 18))) {
      rig.apply(Rig.table(Rig.WEB, "wrr", Rig.reals(3, 2, 1)));
      int[] server = new int[ESTABLISHED];
      for (int i = 0; i < ESTABLISHED; i++) {
        server[i] = rig.send(Hook.XDP, client(i)).server();
        var _ = rig.send(Hook.XDP, client(i).flags(Frame.ACK));
      }
      flood(rig, seconds);
      int lost = 0;
      for (int i = 0; i < ESTABLISHED; i++) {
        Rig.Outcome out = rig.send(Hook.XDP, client(i).flags(Frame.ACK));
        lost += out.forwarded(Hook.XDP) && out.server() == server[i] ? 0 : 1;
      }
      long active =
          rig.plane.counters().getFirst().reals().stream().mapToLong(r -> r.active()).sum();
      assertThat(active).isBetween((long) ESTABLISHED, ESTABLISHED + (1L << 18));
      return lost;
    }
  }

  private static void flood(Rig rig, int seconds) {
    try (PacketSender sender = PacketSender.open(rig.plane, PacketSender.Hook.XDP)) {
      sender.useRequests(Frame.tcp().payload(10).flags(Frame.SYN).bytes());
      sender.setClients(1 << 31, false);
      for (int step = 1; step <= seconds * STEPS_PER_SECOND; step++) {
        rig.plane.setClock(1000 + (double) step / STEPS_PER_SECOND);
        double _ = sender.send(rig.xdp, SYNS_PER_SECOND / STEPS_PER_SECOND);
        if (step % STEPS_PER_SECOND == 0) {
          rig.plane.tick();
        }
      }
    }
  }
}
