package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.InterfaceAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProbeSourceSelectorTest {
  private static final int ETH0 = 2;
  private static final String VIP = "2001:db8::100";
  private static final String OTHER_VIP = "2001:db8::101";
  private static final String OWN = "2001:db8::11";

  @Test
  void theKernelsChoiceIsKeptUnlessAServiceHasIt() {
    assertThat(source("2001:db8::12", on(ETH0, OWN))).isEqualTo(ip("2001:db8::12"));
    assertThat(source(VIP, on(ETH0, VIP), on(ETH0, OTHER_VIP), on(ETH0, OWN))).isEqualTo(ip(OWN));
  }

  @Test
  void anAddressInTheSubnetOfTheNextHopIsPreferred() {
    assertThat(source(VIP, on(ETH0, "2001:db8:1::11"), on(ETH0, OWN))).isEqualTo(ip(OWN));
    assertThat(source(VIP, on(ETH0, "2001:db8:1::11"))).isEqualTo(ip("2001:db8:1::11"));
  }

  @Test
  void thereIsNoProbeWithoutAnAddressThatGetsTheAnswer() {
    var tentative =
        new InterfaceAddress(ETH0, ip(OWN), 64, null, null, 0, InterfaceAddress.TENTATIVE, 0);
    assertThat(
            source(
                VIP,
                on(ETH0, VIP),
                on(ETH0, "fe80::11"),
                InterfaceAddress.virtual(ETH0, ip("192.0.2.11"), 24),
                on(ETH0 + 1, "2001:db8:2::11"),
                tentative))
        .isNull();
  }

  private static @Nullable InetAddress source(String preferred, InterfaceAddress... addresses) {
    return new ProbeSourceSelector(List.of(addresses), Set.of(ip(VIP), ip(OTHER_VIP)))
        .choose(ip(preferred), ETH0, ip("2001:db8::21"));
  }

  private static InterfaceAddress on(int device, String address) {
    return InterfaceAddress.virtual(device, ip(address), 64);
  }

  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }
}
