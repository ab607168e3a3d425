package dev.sluice.daemon.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.Route;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which addresses the routing table {@code local} makes this machine's own. */
class HostAddressReaderTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");
  private static final int BY_HAND = 3;

  private static Set<InetAddress> local(String destination, int bits, int protocol) {
    var route =
        new Route(
            255,
            InetAddress.ofLiteral(destination),
            bits,
            null,
            2,
            null,
            Route.LOCAL,
            protocol,
            0,
            destination.contains(":"),
            0,
            0);
    return HostAddressReader.KernelLists.of(List.of(), List.of(route)).localAddresses(Set.of(VIP));
  }

  /** Else a director that becomes MASTER at that moment would reset its connections. */
  @Test
  void anAddressThatCameBetweenTheTwoListsIsNotARealServers() {
    assertThat(local("192.0.2.10", 32, Route.BY_KERNEL)).isEmpty();
  }

  @Test
  void routesThatSomebodyAddedAndWholeNetworksCount() {
    assertThat(local("192.0.2.10", 32, BY_HAND)).containsExactly(VIP);
    assertThat(local("192.0.2.0", 24, Route.BY_KERNEL)).containsExactly(VIP);
  }
}
