package dev.sluice.plane.xdp.route;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.Link;
import org.junit.jupiter.api.Test;

class HeaderlessDevicesTest {
  private static Link link(String kind, int arpType) {
    return Link.of(7).name("dev0").kind(kind).arpType(arpType).build();
  }

  @Test
  void tunnelsHaveNoFramesAndSomeSwitchByDestination() {
    assertThat(HeaderlessDevices.is(link("wireguard", 0xfffe))).isTrue();
    assertThat(HeaderlessDevices.needsDestination(link("wireguard", 0xfffe))).isTrue();
    assertThat(HeaderlessDevices.is(link("ipip", 768))).isTrue();
    assertThat(HeaderlessDevices.needsDestination(link("ipip", 768))).as("one other end").isFalse();
    assertThat(HeaderlessDevices.is(link("ipoib", 32))).as("InfiniBand").isFalse();
  }
}
