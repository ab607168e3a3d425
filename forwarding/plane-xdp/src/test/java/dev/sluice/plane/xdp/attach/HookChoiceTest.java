package dev.sluice.plane.xdp.attach;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.linux.netlink.Link;
import dev.sluice.plane.xdp.maps.Machine;
import dev.sluice.plane.xdp.options.XdpMode;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HookChoiceTest {
  private static HookChoice first(XdpMode mode, @Nullable String kind, boolean trunk) {
    return first(mode, kind, trunk, true);
  }

  private static HookChoice first(
      XdpMode mode, @Nullable String kind, boolean trunk, boolean redirects) {
    Link link = Link.of(2).name("eth0").kind(kind).flags(Link.IFF_UP).build();
    return HookChoice.of(mode, link, trunk, () -> redirects).getFirst();
  }

  @Test
  void xdpOnlyWhereFramesComeAsTheyWereSent() {
    assertThat(first(XdpMode.AUTO, null, false).hook()).isEqualTo(Hook.XDP_NATIVE);
    assertThat(first(XdpMode.AUTO, "bond", false).hook()).isEqualTo(Hook.TCX);
    assertThat(first(XdpMode.AUTO, null, false, false).hook()).isEqualTo(Hook.TCX);
    HookChoice trunk = first(XdpMode.AUTO, null, true);
    assertThat(trunk.hook()).isEqualTo(Hook.TCX);
    assertThat(trunk.reason()).startsWith("carries VLANs");
  }

  @Test
  void devicesWithoutFramesGetTcWhateverWasAskedFor() {
    Link vpn = Link.of(2).name("wg0").kind("wireguard").arpType(0xfffe).build();
    for (XdpMode mode : XdpMode.values()) {
      assertThat(HookChoice.of(mode, vpn, false, () -> true).getFirst().hook()).isEqualTo(Hook.TCX);
    }
  }

  @Test
  void anotherProcessorIsRefusedInOneSentence() {
    assertThat(Machine.of("amd64")).isEqualTo(Machine.X86_64);
    assertThat(Machine.of("aarch64")).isEqualTo(Machine.ARM64);
    assertThatThrownBy(() -> Machine.of("riscv64"))
        .hasMessageContaining("runs on x86-64 and arm64, and this machine is riscv64");
  }

  @Test
  void whoAsksForXdpOnATrunkIsToldWhatItNeeds() {
    HookChoice trunk = first(XdpMode.NATIVE, null, true);
    assertThat(trunk.hook()).isEqualTo(Hook.XDP_NATIVE);
    assertThat(trunk.reason()).contains("ethtool -K eth0 rxvlan off");
  }
}
