package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A machine that is named by an address that each link has. */
class LinkLocalTest {
  private static List<String> complaints(String text) {
    LoadResult result = ConfigLoader.parse("test.conf", text, new FakeEnvironment());
    assertThat(result.verdict().exitStatus()).isZero(); // keepalived says nothing
    return result.diagnostics().stream()
        .filter(d -> d.code().equals("link-local"))
        .map(d -> Objects.requireNonNull(d.position()).line() + " " + d.message())
        .toList();
  }

  @Test
  void serversAreNotReached() {
    String service =
        """
        virtual_server 2001:db8::100 80 {
          lb_algo rr
          lb_kind NAT
          protocol TCP
          sorry_server fe80::9 80
          real_server fe80::11 80 {
            TCP_CHECK {
              connect_ip fe80::12
            }
          }
          real_server 2001:db8::12 80 {
          }
        }
        """;
    assertThat(complaints(service))
        .containsExactlyInAnyOrder(
            "5 sorry_server fe80::9 is a link-local address",
            "6 real_server fe80::11 is a link-local address",
            "7 connect_ip fe80::12 is a link-local address");
    // Such addresses of IPv4 are reached like others.
    assertThat(complaints(service.replace("2001:db8::", "10.0.0.").replace("fe80::", "169.254.0.")))
        .isEmpty();
  }

  @Test
  void routersAreReachedByTheirInterface() {
    String router =
        """
        vrrp_instance one {
          virtual_router_id 51
          version 3
          interface eth0
          unicast_src_ip 2001:db8::1
          unicast_peer {
            fe80::2
          }
          virtual_ipaddress {
            2001:db8::9/64 dev eth0
          }
        }
        """;
    assertThat(complaints(router)).isEmpty();
    assertThat(complaints(router.replace("  interface eth0\n", "")))
        .containsExactly("6 unicast_peer fe80::2 is a link-local address");
  }
}
