package dev.sluice.vrrp.driver.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.DesiredKernelObjects;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Interfaces of a VRF have their routes in a table of its own. */
class VrfTest {
  private final InterfaceTable interfaces = new InterfaceTable();

  private void link(int index, String name, int master, int table) {
    boolean _ =
        interfaces.put(
            Link.of(index)
                .name(name)
                .kind(table == 0 ? null : "vrf")
                .flags(Link.IFF_UP)
                .masterIndex(master)
                .vrfTable(table)
                .build());
  }

  private int tableOfTheSubnet(String device) {
    VirtualAddress address = VirtualAddress.of(InetAddress.ofLiteral("2001:db8::10"), 64);
    StaticObjects statics = new StaticObjects(List.of(address), List.of(), List.of());
    for (KernelObject object : DesiredKernelObjects.of(statics, device)) {
      if (object instanceof KernelObject.Route(var spec)) {
        return KernelRequestBuilder.route(spec, interfaces).table();
      }
    }
    return 0;
  }

  @Test
  void theRouteToAVirtualSubnetIsInTheTableOfItsInterface() {
    link(2, "red", 0, 1077);
    link(3, "eth0", 2, 0);
    link(4, "eth1", 0, 0);
    link(5, "br0", 0, 0);
    link(6, "eth2", 5, 0);
    assertThat(tableOfTheSubnet("eth0")).isEqualTo(1077);
    assertThat(tableOfTheSubnet("red")).isEqualTo(1077);
    assertThat(tableOfTheSubnet("eth1")).isEqualTo(KernelObject.MAIN_TABLE);
    assertThat(tableOfTheSubnet("eth2")).isEqualTo(KernelObject.MAIN_TABLE);
  }
}
