package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The search for a free local port, where servers and addresses share the table of ports. */
@Tag("xdp")
@Lane.Apart
class FreePortTest {
  private static List<Real> servers(int count, int addresses) {
    String[] locals =
        IntStream.rangeClosed(1, addresses).mapToObj(i -> "10.200.1." + i).toArray(String[]::new);
    return IntStream.range(0, count).mapToObj(i -> FullNatTest.real(11 + i, locals)).toList();
  }

  /** Opens and establishes connections, with ticks that let the connection table grow. */
  private static void connect(Rig rig, PacketSender sender, int connections) {
    int batch = 1 << 10;
    for (int first = 0; first < connections; first += batch) {
      for (int flags : new int[] {Frame.SYN, Frame.ACK}) {
        sender.setTcpFlags(flags);
        sender.setClients(1 << 22, true, first);
        double _ = sender.send(rig.xdp, batch);
      }
      if (Integer.bitCount(first / batch) <= 1) {
        rig.plane.tick();
        rig.resolve();
      }
    }
  }

  private static Rig open(int size, List<Real> servers) {
    Rig rig = Rig.open(Rig.options().withTables(size, 1 << 15).withFullNat(true));
    rig.apply(Rig.table(Rig.WEB, "rr", servers));
    PortRig.startAtFirstPort(rig.plane);
    return rig;
  }

  private static PacketSender sender(Rig rig) {
    PacketSender sender = PacketSender.open(rig.plane, PacketSender.Hook.XDP);
    sender.useRequests(Frame.tcp().from("10.0.0.0", 1024).flags(Frame.SYN).payload(10).bytes());
    return sender;
  }

  private static void fillHalf(int size) {
    try (Rig rig = open(size, servers(1, 250));
        PacketSender sender = sender(rig)) {
      connect(rig, sender, size / 2 + size / 16);
      assertThat(rig.verdict(Verdict.NO_PORT)).isZero();
      assertThat(rig.plane.pollNeedsRoom()).isFalse();
    }
  }

  /** The ports in use of many addresses run into each other. */
  @Test
  void aTableThatIsHalfFullHasPorts() {
    fillHalf(1 << 16);
  }

  @Test
  @Tag("long")
  void halfAMillionConnectionsLeavePorts() {
    fillHalf(1 << 20);
  }

  @Test
  void thePlaneAsksToGrowWhenSlotsRunOutButNotWhenPortsDo() {
    try (Rig rig = open(4096, servers(1, 1));
        PacketSender sender = sender(rig)) {
      rig.plane.maps().config.set(JAVA_INT, Layout.Config.LPORT_COUNT, 500);
      connect(rig, sender, 1024);
      assertThat(rig.verdict(Verdict.NO_PORT)).isPositive();
      assertThat(rig.plane.handshakes(Set.of(Rig.WEB)).get(Rig.WEB))
          .singleElement()
          .satisfies(h -> assertThat(h.noPortDrops()).isEqualTo(rig.verdict(Verdict.NO_PORT)));
      assertThat(rig.plane.pollNeedsRoom()).isFalse();
      connect(rig, sender, 5 * 1024); // its ticks have restored the range
      assertThat(rig.plane.pollNeedsRoom()).isTrue();
      assertThat(rig.plane.pollNeedsRoom()).isFalse();
    }
  }
}
