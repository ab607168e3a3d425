package dev.sluice.plane.xdp.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which services were used since the last look. */
class ActiveServiceTrackerTest {
  private final ActiveServiceTracker activeServices = new ActiveServiceTracker();
  private final long[] counted = new long[10];
  private final long[] dropped = new long[10];
  private final ServiceSnapshot a = service(1, 1, 2);
  private final ServiceSnapshot b = service(2, 3);

  private static ServiceSnapshot service(int number, int... reals) {
    var key =
        new VirtualServer.Key(InetAddress.ofLiteral("192.0.2." + number), 80, Protocol.TCP, 0);
    List<RealView> servers =
        java.util.Arrays.stream(reals)
            .mapToObj(r -> new RealView(new RealKey(InetAddress.ofLiteral("10.0.0." + r), 80), r))
            .toList();
    return new ServiceSnapshot(key, number, servers, servers);
  }

  private void look(ServiceSnapshot... services) {
    activeServices.poll(List.of(services), service -> dropped[service], real -> counted[real]);
  }

  @Test
  void packetsThatReachNoServerCount() {
    look(a, b);
    dropped[1]++;
    look(a, b);
    assertThat(activeServices.active()).containsExactly(a.key());
  }

  @Test
  void onlyServicesWithNewCountsAreListed() {
    look(a, b);
    assertThat(activeServices.active()).containsExactlyInAnyOrder(a.key(), b.key());
    look(a, b);
    assertThat(activeServices.active()).isEmpty();
    counted[2]++;
    look(a, b);
    assertThat(activeServices.active()).containsExactly(a.key());
    look(a, b);
    assertThat(activeServices.active()).isEmpty();
  }

  @Test
  void anAddedChangedOrRemovedServiceIsListedOnce() {
    look(a);
    look(a, b);
    assertThat(activeServices.active()).containsExactly(b.key());
    look(service(1, 2), b);
    assertThat(activeServices.active()).containsExactly(a.key());
    look(b);
    assertThat(activeServices.active()).containsExactly(a.key());
    look(b);
    assertThat(activeServices.active()).isEmpty();
  }
}
