package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.KernelVersion;
import org.junit.jupiter.api.Test;

/** The assumptions about a driver where the kernel does not say what it can do. */
class XdpFeaturesTest {
  @Test
  void someDriversCannotSendToOtherDevices() {
    KernelVersion old = KernelVersion.parse("5.15.0-91-generic");
    assertThat(XdpFeatures.redirects("virtio_net", old)).isTrue();
    assertThat(XdpFeatures.redirects("mlx4_core", old)).isFalse();
    assertThat(XdpFeatures.redirects("hv_netvsc", old)).isFalse();
    assertThat(XdpFeatures.redirects("hv_netvsc", KernelVersion.parse("5.19.0"))).isTrue();
  }
}
