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
    assertThat(HeaderlessDevices.isHeaderless(link("wireguard", 0xfffe))).isTrue();
    assertThat(HeaderlessDevices.isMultipoint(link("wireguard", 0xfffe))).isTrue();
    assertThat(HeaderlessDevices.isHeaderless(link("ipip", 768))).isTrue();
    assertThat(HeaderlessDevices.isMultipoint(link("ipip", 768))).as("one other end").isFalse();
    assertThat(HeaderlessDevices.isHeaderless(link("ipoib", 32))).as("InfiniBand").isFalse();
  }
}
