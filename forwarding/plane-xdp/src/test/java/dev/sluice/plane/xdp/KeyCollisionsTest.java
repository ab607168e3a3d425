package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two IPv6 clients that the key of a connection cannot tell apart. */
@Tag("xdp")
class KeyCollisionsTest {
  private static final String VIP = "2001:db8:9::9";
  private static final VirtualServer.Key WEB = Rig.key(Protocol.TCP, VIP, 80);
  private static final int PORT = 5555;
  private static final double ESTABLISHED_SECONDS = 900;

  /**
   * Among so many addresses there are two with the same 32 bits of hash; they are found in a
   * second.
   */
  private static List<String> colliding(AddressBytes.Secrets secrets) {
    Random random = new Random(1);
    Map<Integer, String> seen = new HashMap<>();
    while (true) {
      long low = random.nextLong();
      String address =
          "2001:db8:c:d:%x:%x:%x:%x"
              .formatted(low >>> 48, low >>> 32 & 0xffff, low >>> 16 & 0xffff, low & 0xffff);
      int hash = AddressBytes.clientHash(Rig.ip(address).getAddress(), secrets);
      String other = seen.put(hash, address);
      if (other != null && !other.equals(address)) {
        return List.of(other, address);
      }
    }
  }

  private static Outcome send(Rig rig, Hook hook, String client, int flags) {
    byte[] segment = Ip6.tcp(client, PORT, VIP, 80, flags, 5);
    return rig.send(hook, Ip6.frame(Ip6.packet(client, VIP, Ip6.TCP, 64, segment)));
  }

  private static int marked(Rig rig) {
    return rig.plane.maps().config.get(JAVA_INT, Layout.Config.KEY_COLLISIONS);
  }

  @ParameterizedTest
  @EnumSource
  void eachHasItsOwnServer(Hook hook) {
    try (Rig rig = Rig.open()) {
      List<Real> reals =
          List.of(
              new Real(new RealKey(Rig.ip("2001:db8:2::11"), 80), 1, ForwardingMethod.DR),
              new Real(new RealKey(Rig.ip("2001:db8:2::12"), 80), 1, ForwardingMethod.DR));
      rig.apply(Rig.table(WEB, "rr", reals));
      List<String> clients = colliding(AddressBytes.Secrets.of(rig.plane.maps().config));
      String first = clients.getFirst();
      String second = clients.getLast();

      int servers = send(rig, hook, first, Frame.SYN).server();
      assertThat(send(rig, hook, first, Frame.ACK).server()).isEqualTo(servers);
      assertThat(marked(rig)).isZero();
      int others = send(rig, hook, second, Frame.SYN).server();
      assertThat(others).isNotEqualTo(servers);
      assertThat(marked(rig)).isNotZero();
      for (int i = 0; i < 10; i++) {
        rig.plane.setClock(1000 + i); // from half a second on both are established
        assertThat(send(rig, hook, second, Frame.ACK).server()).isEqualTo(others);
        assertThat(send(rig, hook, first, Frame.ACK).server()).isEqualTo(servers);
      }

      // As long as both are there the addresses count, and after that no longer.
      for (int i = 0; i < 300; i++) {
        rig.plane.tick();
      }
      assertThat(marked(rig)).isNotZero();
      rig.plane.setClock(1000 + ESTABLISHED_SECONDS);
      rig.resolve();
      assertThat(send(rig, hook, first, Frame.ACK).server()).isEqualTo(servers);
      rig.plane.setClock(1020 + ESTABLISHED_SECONDS);
      for (int i = 0; i < 300; i++) {
        rig.plane.tick();
      }
      assertThat(marked(rig)).isZero();
      rig.resolve();
      assertThat(send(rig, hook, first, Frame.ACK).server()).isEqualTo(servers);
    }
  }
}
