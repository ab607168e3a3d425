package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A virtual address that the machine had before VRRP: it cannot move. */
class HostAddressTest {
  private static List<String> complaints(String line, String... own) {
    FakeEnvironment machine = new FakeEnvironment();
    machine.addresses.put("eth0", Arrays.stream(own).map(InetAddress::ofLiteral).toList());
    String text =
        """
        vrrp_instance VI_1 {
          interface eth0
          virtual_router_id 51
          %s
          virtual_ipaddress {
            10.0.0.1/24
            10.0.0.2/24
          }
        }
        """
            .formatted(line);
    LoadResult result = ConfigLoader.parse("test.conf", text, machine);
    assertThat(result.verdict().exitStatus()).isZero(); // keepalived says nothing
    return result.diagnostics().stream()
        .filter(d -> d.code().equals("own-address"))
        .map(Diagnostic::message)
        .toList();
  }

  @Test
  void theOnlyAddressOfAnInterfaceIsNoVirtualOne() {
    assertThat(complaints("", "10.0.0.1"))
        .containsExactly(
            "the virtual address 10.0.0.1 is also this machine's permanent address on eth0");
  }

  /** A MASTER looks like this, whichever program made it one. */
  @Test
  void besideAnotherAddressItIsAsItShallBe() {
    assertThat(complaints("", "10.0.0.9", "10.0.0.1", "10.0.0.2")).isEmpty();
    assertThat(complaints("mcast_src_ip 10.1.0.1", "10.0.0.1")).isEmpty();
    assertThat(complaints("")).isEmpty();
  }
}
