package dev.sluice.plane.xdp.attach;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.InterfaceTopology;
import dev.sluice.linux.netlink.Link;
import dev.sluice.plane.xdp.maps.CpuArchitecture;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.XdpMode;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HookChoiceTest {
  private static final Link CARD = device(2, "eth0").build();
  private static final Link VLAN =
      device(3, "eth0.20").kind("vlan").lowerIndex(2).vlan(new Link.Vlan(20, true)).build();

  private List<String> chosen = List.of();
  private Set<Integer> inherited = Set.of();
  private boolean redirects = true;
  private boolean hidesTags = true;

  private static Link.Builder device(int index, String name) {
    return Link.of(index).name(name).mac(new MacAddress(index)).flags(Link.IFF_UP);
  }

  private HookPolicy policy(XdpMode mode) {
    var driver = new HookChoice.DriverCapabilities(_ -> redirects, _ -> hidesTags);
    return new HookPolicy(
        PlaneOptions.of(Path.of("/"), mode, List.of()), chosen, inherited, driver);
  }

  /** The first choice for the first of these links. */
  private HookChoice first(XdpMode mode, Link... links) {
    return policy(mode).choices(links[0], new InterfaceTopology(List.of(links))).getFirst();
  }

  @Test
  void nativeXdpOnlyWhereItIsChosenOrInherited() {
    chosen = List.of("eth1");
    assertThat(first(XdpMode.AUTO, CARD).hook()).isEqualTo(BpfHook.TCX);
    assertThat(first(XdpMode.NATIVE, CARD).hook()).isEqualTo(BpfHook.XDP_NATIVE);
    assertThat(first(XdpMode.AUTO, device(3, "eth1").build()).hook()).isEqualTo(BpfHook.XDP_NATIVE);
    inherited = Set.of(CARD.index());
    assertThat(first(XdpMode.AUTO, CARD).hook()).isEqualTo(BpfHook.XDP_NATIVE);
    assertThat(first(XdpMode.TC, CARD).hook()).isEqualTo(BpfHook.TCX);
    redirects = false;
    assertThat(first(XdpMode.NATIVE, CARD).hook()).isEqualTo(BpfHook.TCX);
  }

  @Test
  void bondsAndCardsWithAVirtualFunctionFallBack() {
    Link member = device(3, "enP1s1").masterIndex(2).build();
    assertThat(
            List.of(
                first(XdpMode.NATIVE, CARD, member),
                first(XdpMode.NATIVE, device(2, "bond0").kind("bond").build())))
        .allMatch(c -> c.hook() == BpfHook.TCX && c.reason().contains("member interfaces"));
  }

  @Test
  void aVrfLeavesFramesToItsMembersAndABondTakesThem() {
    Link member = device(3, "eth1").masterIndex(2).build();
    Link vrf = device(2, "red").kind("vrf").vrfTable(10).build();
    Link bond = device(2, "bond0").kind("bond").build();
    HookPolicy policy = policy(XdpMode.AUTO);
    assertThat(policy.skipReason(member, new InterfaceTopology(List.of(member, vrf)))).isNull();
    assertThat(policy.skipReason(member, new InterfaceTopology(List.of(member, bond))))
        .contains("bond0");
  }

  @Test
  void aDeviceWithItsParentsMacIsNotProcessedAgain() {
    Link ipvlan = device(3, "ipv0").kind("ipvlan").mac(CARD.mac()).lowerIndex(2).build();
    HookPolicy policy = policy(XdpMode.AUTO);
    assertThat(policy.skipReason(ipvlan, new InterfaceTopology(List.of(ipvlan, CARD))))
        .contains("eth0");
    assertThat(policy.skipReason(ipvlan, new InterfaceTopology(List.of(ipvlan)))).isNull();
  }

  @Test
  void devicesWithoutFramesGetTcWhateverWasAskedFor() {
    Link vpn = Link.of(2).name("wg0").kind("wireguard").arpType(0xfffe).build();
    for (XdpMode mode : XdpMode.values()) {
      assertThat(first(mode, vpn).hook()).isEqualTo(BpfHook.TCX);
    }
  }

  @Test
  void anotherProcessorIsRefusedInOneSentence() {
    assertThat(CpuArchitecture.of("amd64")).isEqualTo(CpuArchitecture.X86_64);
    assertThat(CpuArchitecture.of("aarch64")).isEqualTo(CpuArchitecture.ARM64);
    assertThatThrownBy(() -> CpuArchitecture.of("riscv64"))
        .hasMessageContaining("runs on x86-64 and arm64, and this machine is riscv64");
  }

  @Test
  void requestingXdpOnATrunkReportsItsRequirements() {
    HookChoice trunk = first(XdpMode.NATIVE, CARD, VLAN);
    assertThat(trunk.hook()).isEqualTo(BpfHook.TCX);
    assertThat(trunk.reason()).contains("ethtool -K eth0 rxvlan off");
    hidesTags = false;
    assertThat(first(XdpMode.NATIVE, CARD, VLAN).hook()).isEqualTo(BpfHook.XDP_NATIVE);
  }
}
