package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.linux.TwoNamespaces;
import dev.sluice.linux.testing.TestNet;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("netns")
class SourceAddressSelectorTest {
  private static void avoid(String... addresses) {
    SourceAddressSelector.avoid(
        Arrays.stream(addresses).map(InetAddress::ofLiteral).collect(Collectors.toSet()));
  }

  @AfterEach
  void nobodyElseAvoidsThem() {
    SourceAddressSelector.avoid(Set.of());
  }

  /** Adds one as VRRP does. */
  private static void virtual(TwoNamespaces pair, String address, int length) throws Exception {
    boolean added =
        pair.inLeft(() -> {
          try (var netlink = RtnetlinkClient.open()) {
            int device = netlink.link("left").orElseThrow().index();
            return netlink.addAddress(
                InterfaceAddress.virtual(device, InetAddress.ofLiteral(address), length));
          }
        });
    assertThat(added).isTrue();
  }

  private static void ip(TwoNamespaces pair, String what, String address) throws Exception {
    String _ = TestNet.ip("-n", pair.left, "address", what, address, "dev", "left");
  }

  private static InetAddress to(TwoNamespaces pair, String destination) throws Exception {
    return pair.inLeft(() -> SourceAddressSelector.to(InetAddress.ofLiteral(destination)));
  }

  @Test
  void anotherOneTakesThePlaceOfAVirtualAddress() throws Exception {
    try (var pair = TwoNamespaces.make()) {
      virtual(pair, "10.77.0.100", 25);
      virtual(pair, "10.78.0.1", 24);
      assertThat(to(pair, "10.77.0.2")).as("nobody has said that it is one").isNull();
      avoid("10.77.0.100", "10.78.0.1", "10.79.0.1");
      InetAddress own = InetAddress.ofLiteral("10.77.0.1");
      assertThat(to(pair, "10.77.0.2")).isEqualTo(own);
      assertThat(to(pair, "10.78.0.2")).as("from another network").isEqualTo(own);
      assertThat(to(pair, "10.77.0.200")).as("the kernel takes the right one").isNull();
      assertThat(to(pair, "10.77.0.100")).as("to the address itself").isNull();
      ip(pair, "add", "10.79.0.1/24");
      assertThat(to(pair, "10.79.0.2"))
          .as("the machine's own, even if an instance lists it")
          .isNull();
    }
  }

  @Test
  void withoutAnotherOneThereIsNoWay() throws Exception {
    try (var pair = TwoNamespaces.make()) {
      ip(pair, "delete", "10.77.0.1/24");
      virtual(pair, "10.76.0.1", 24);
      avoid("10.76.0.1", "fd76::1");
      assertThatThrownBy(() -> to(pair, "10.76.0.2"))
          .hasMessageContaining("only virtual addresses")
          .hasMessageContaining("10.76.0.1/24");
      // Of IPv6 there is the link-local one, which the servers on the link answer.
      String _ =
          TestNet.ip("-n", pair.left, "address", "add", "fe80::77/64", "dev", "left", "nodad");
      virtual(pair, "fd76::1", 64);
      assertThat(to(pair, "fd76::2")).matches(InetAddress::isLinkLocalAddress);
    }
  }

  @Test
  void behindARouterItIsOneThatTheRouterKnows() throws Exception {
    try (var pair = TwoNamespaces.make()) {
      virtual(pair, "10.76.0.100", 24);
      virtual(pair, "fd76::100", 64);
      ip(pair, "add", "fe80::77/64");
      String _ = TestNet.ip("-n", pair.left, "route", "add", "default", "via", "10.76.0.254");
      String _ = TestNet.ip("-n", pair.left, "-6", "route", "add", "default", "via", "fd76::fe");
      avoid("10.76.0.100", "fd76::100");
      assertThat(to(pair, "10.99.0.1")).as("its router does not know 10.77.0.1").isNull();
      assertThat(to(pair, "fd99::1")).as("routers do not forward link-local ones").isNull();
      assertThat(to(pair, "10.76.0.2")).isEqualTo(InetAddress.ofLiteral("10.77.0.1"));

      virtual(pair, "10.75.0.100", 24);
      ip(pair, "add", "10.75.0.1/24");
      String _ = TestNet.ip("-n", pair.left, "route", "add", "10.98.0.0/16", "via", "10.75.0.254");
      avoid("10.75.0.100");
      assertThat(to(pair, "10.98.0.1")).isEqualTo(InetAddress.ofLiteral("10.75.0.1"));
    }
  }
}
