package dev.sluice.vrrp.driver;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.machine.FaultReason;
import java.net.InetAddress;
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
    Interfaces interfaces = new Interfaces();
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
    assertThat(status.faults().stream().map(FaultReason::words).collect(joining()))
        .isEqualTo(fault == null ? "" : fault);
    assertThat(status.local()).isEqualTo(fault == null ? SOURCE : null);
  }
}
