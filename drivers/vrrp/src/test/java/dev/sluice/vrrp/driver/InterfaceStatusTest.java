package dev.sluice.vrrp.driver;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.machine.FaultReason;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InterfaceStatusTest {
  private static final InetAddress SOURCE = InetAddress.ofLiteral("fd77::1");
  private static final int UP = Link.IFF_UP | Link.IFF_RUNNING | Link.IFF_MULTICAST;

  /**
   * IFA_F_…: 0x40 is looked for elsewhere still, 0x48 was found there, 0x44 may be used already.
   */
  @ParameterizedTest
  @CsvSource({
    "0x80,",
    "0x44,",
    "0xc0, source address fd77::1 cannot be used yet: duplicate address detection" + " is running",
    "0xc8, 'source address fd77::1 cannot be used: another machine on the link has it, too'"
  })
  void aSourceIsThereWhenTheKernelSaysSo(String flags, @Nullable String fault) {
    InterfaceTable interfaces = new InterfaceTable();
    boolean _ = interfaces.put(Link.of(2).name("lo").flags(UP).build());
    boolean _ =
        interfaces.put(
            new InterfaceAddress(2, SOURCE, 64, null, null, 0, Integer.decode(flags), 0));
    var config =
        TestRouter.desired(
                """
                vrrp_instance VI_1 {
                  virtual_router_id 51
                  priority 100
                  unicast_src_ip fd77::1
                  unicast_peer {
                    fd77::2
                  }
                  virtual_ipaddress {
                    fd77::100/64
                  }
                }
                """)
            .instances()
            .getFirst();
    InterfaceStatus status = InterfaceStatus.of(config, interfaces, Set.of());
    assertThat(status.faults().stream().map(FaultReason::description).collect(joining()))
        .isEqualTo(fault == null ? "" : fault);
    assertThat(status.local()).isEqualTo(fault == null ? SOURCE : null);
  }

  /** The source is on eth1 of the default VRF, on eth0 of red, and on the VRFs green and idle. */
  @ParameterizedTest
  @CsvSource({
    "red, 4,",
    "green, 6,",
    "idle, 7, INTERFACE_DOWN",
    "blue, 0, SOURCE_ADDRESS_MISSING",
    "pink, 0, INTERFACE_MISSING"
  })
  void onlyASourceInItsVrfCounts(String vrf, int ifindex, FaultReason.@Nullable Kind fault) {
    InterfaceTable interfaces = new InterfaceTable();
    List.of(
            Link.of(2).name("eth1").flags(UP),
            Link.of(3).name("red").flags(UP).vrfTable(10),
            Link.of(4).name("eth0").flags(UP).masterIndex(3),
            Link.of(5).name("blue").flags(UP).vrfTable(11),
            Link.of(6).name("green").flags(UP).vrfTable(12),
            Link.of(7).name("idle").vrfTable(13))
        .forEach(link -> interfaces.put(link.build()));
    List.of(2, 4, 6, 7)
        .forEach(on -> interfaces.put(new InterfaceAddress(on, SOURCE, 64, null, null, 0, 0, 0)));
    String text =
        """
        global_defs {
          dynamic_interfaces
        }
        vrrp_instance VI_1 {
          vrf %s
          virtual_router_id 51
          unicast_src_ip fd77::1
          unicast_peer {
            fd77::2
          }
          virtual_ipaddress {
            fd77::100/64 dev eth0
          }
        }
        """
            .formatted(vrf);
    var config = TestRouter.desired(text).instances().getFirst();
    InterfaceStatus status = InterfaceStatus.of(config, interfaces, Set.of());
    assertThat(status.ifindex()).isEqualTo(ifindex);
    assertThat(status.faults().stream().map(FaultReason::kind).toList())
        .isEqualTo(fault == null ? List.of() : List.of(fault));
  }
}
