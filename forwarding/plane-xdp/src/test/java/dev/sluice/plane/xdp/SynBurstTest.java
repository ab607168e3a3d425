package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.plane.xdp.PacketSender.ClientDistribution;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.Verdict;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * All clients connect at once, as after an outage: their SYNs fill half of the table for half-open
 * connections before the first is answered. Every client gets its connection.
 */
@Tag("xdp")
class SynBurstTest {
  private static final int ROOM = 1 << 18;
  private static final int CLIENTS = ROOM / 2;
  private static final int CONNECTIONS = 1 << 14;
  private static final int PLANES = 20;

  @ParameterizedTest
  @EnumSource
  void noHandshakeIsLost(ClientDistribution crowd) {
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 20, ROOM));
        PacketSender sender = PacketSender.open(rig.plane, PacketSender.Hook.XDP)) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1, 1)));
      sender.useRequests(Frame.tcp().from("172.16.0.0", 1024).payload(10).bytes());
      sender.setClientDistribution(crowd);
      send(rig, sender, Frame.SYN);
      send(rig, sender, Frame.ACK);
      assertThat(evicted(rig)).isZero();
      long before = forwarded(rig);
      send(rig, sender, Frame.ACK);
      assertThat(forwarded(rig) - before)
          .as("packets by verdict, of 3 for each client: %s", rig.plane.status().verdicts())
          .isEqualTo(CLIENTS);
    }
  }

  @ParameterizedTest
  @EnumSource
  void noConnectionIsEvictedFromATableWithFreeCapacity(ClientDistribution crowd) {
    fill(crowd, 0, PLANES / 10);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("rest")
  void noConnectionIsEvictedWithOtherFactors(ClientDistribution crowd) {
    fill(crowd, PLANES / 10, PLANES);
  }

  /**
   * As many connections as the table is for, with any clients and any factors of the hash, while
   * all of it is in use and while it still has to grow.
   */
  private static void fill(ClientDistribution crowd, int firstPlane, int end) {
    for (int plane = firstPlane; plane < end; plane++) {
      try (Rig rig = Rig.open(Rig.options().withTables(CONNECTIONS, 1 << 10));
          PacketSender sender = PacketSender.open(rig.plane, PacketSender.Hook.XDP)) {
        rig.apply(Rig.table(Rig.DNS, "rr", Rig.reals(1, 1)));
        sender.useRequests(
            Frame.udp().from("172.16.0.0", 1024).at("192.0.2.10", 53).payload(22).bytes());
        sender.setClientDistribution(crowd);
        for (int begun = 0; begun < CONNECTIONS; begun += CONNECTIONS / 4) {
          sender.setClients(CONNECTIONS, true, begun);
          double _ = sender.send(rig.xdp, CONNECTIONS / 4);
          if (plane % 2 == 0) {
            rig.plane.tick();
          }
        }
        assertThat(rig.plane.events().get(Event.EVICTED)).as("plane %d", plane).isZero();
        assertThat(rig.plane.connections(Integer.MAX_VALUE)).hasSize(CONNECTIONS);
      }
    }
  }

  /**
   * A half open connection outside its first place is still found there after the filter was
   * renewed.
   */
  @Test
  void aHalfOpenConnectionKeepsItsServerDuringASweep() {
    try (Rig rig = Rig.open(Rig.options().withTables(1 << 16, 1 << 10))) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1, 1, 1, 1, 1)));
      int clients = 600;
      int[] servers = new int[clients];
      for (int i = 0; i < clients; i++) {
        servers[i] = rig.send(Rig.Hook.XDP, client(i).flags(Frame.SYN)).server();
      }
      for (int sweep = 1; sweep <= 5; sweep++) {
        rig.plane.setClock(1000 + sweep);
        rig.plane.tick();
      }
      for (int i = 0; i < clients; i++) {
        assertThat(rig.send(Rig.Hook.XDP, client(i).flags(Frame.SYN)).server())
            .as("client %d", i)
            .isEqualTo(servers[i]);
      }
      assertThat(rig.plane.connections(Integer.MAX_VALUE)).as("no entry twice").hasSize(clients);
    }
  }

  private static Frame client(int number) {
    return Frame.tcp().from(0xac100000 + number, 40000);
  }

  private static void send(Rig rig, PacketSender sender, int flags) {
    sender.setTcpFlags(flags);
    sender.setClients(CLIENTS, true);
    double _ = sender.send(rig.xdp, CLIENTS);
  }

  private static long forwarded(Rig rig) {
    return rig.plane.status().verdicts().getOrDefault(Verdict.FORWARDED.label(), 0L);
  }

  private static long evicted(Rig rig) {
    return rig.plane.events().getOrDefault(Event.EVICTED, 0L);
  }
}
