package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a file says of the other router that leaves two masters, or none. */
class PeerLintTest {
  private static List<String> complaints(String code, String peer, String more) {
    FakeEnvironment machine = new FakeEnvironment();
    machine.addresses.put("eth0", List.of(InetAddress.ofLiteral("10.0.0.1")));
    machine.addresses.put("lo", List.of(InetAddress.ofLiteral("10.9.0.1")));
    String text =
        """
        bfd_instance other {
          neighbor_ip 10.0.0.2
        }
        vrrp_instance VI_1 {
          interface eth0
          virtual_router_id 51
          unicast_peer {
            %s
          }
          %s
          virtual_ipaddress {
            10.0.0.9/24
          }
        }
        """
            .formatted(peer, more);
    LoadResult result = ConfigLoader.parse("test.conf", text, machine);
    assertThat(result.verdict().exitStatus()).isZero(); // keepalived says nothing
    return result.diagnostics().stream()
        .filter(d -> d.code().equals(code))
        .map(Diagnostic::message)
        .toList();
  }

  @Test
  void theOtherHostsFileCopiedAsItIs() {
    assertThat(complaints("own-peer", "10.0.0.1", ""))
        .containsExactly("unicast_peer 10.0.0.1 is this machine's own address");
    assertThat(complaints("own-peer", "10.0.0.2", "")).isEmpty();
  }

  @Test
  void anAddressOnLoIsReachedByEveryInterface() {
    assertThat(complaints("source-on-lo", "10.0.0.2", "unicast_src_ip 10.9.0.1")).hasSize(1);
    assertThat(complaints("source-on-lo", "10.0.0.2", "unicast_src_ip 10.0.0.1")).isEmpty();
  }

  @Test
  void aDeadBackupMustBeNoFaultOfTheMaster() {
    assertThat(complaints("peer-is-fault", "10.0.0.2", "track_bfd {\nother\n}"))
        .containsExactly("bfd_instance other monitors the other router of this instance");
    assertThat(complaints("peer-is-fault", "10.0.0.2", "track_bfd {\nother weight 10\n}"))
        .isEmpty();
    assertThat(complaints("peer-is-fault", "10.0.0.2", "track_bfd {\n@sluice other fused\n}"))
        .isEmpty();
    assertThat(complaints("peer-is-fault", "10.0.0.3", "track_bfd {\nother\n}")).isEmpty();
  }

  @Test
  void aPasswordWithoutAType() {
    assertThat(complaints("authentication", "10.0.0.2", "authentication {\nauth_pass 1234\n}"))
        .hasSize(1);
    assertThat(
            complaints(
                "authentication",
                "10.0.0.2",
                "authentication {\nauth_type PASS\nauth_pass 1234\n}"))
        .isEmpty();
  }
}
