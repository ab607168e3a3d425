package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class NatGatewayLintTest {
  private static final String FILE =
      """
      vrrp_instance web {
        interface eth0
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      vrrp_instance inner {
        interface eth1
        virtual_router_id 52
        virtual_ipaddress {
          10.0.0.1/24
        }
      }
      virtual_server 192.0.2.10 80 {
        lb_kind NAT
        real_server 10.0.0.21 80 { }
        real_server 10.0.0.22 80 { }
      }
      """;

  private static List<Diagnostic> remarks(String text) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("lb1")).diagnostics().stream()
        .filter(remark -> remark.code().equals("gateway-without-sync-group"))
        .toList();
  }

  @Test
  void aGatewayThatFailsOverByItselfGetsOneWarning() {
    assertThat(remarks(FILE))
        .singleElement()
        .satisfies(remark -> {
          assertThat(remark.severity()).isEqualTo(Diagnostic.Severity.WARNING);
          assertThat(remark.message()).startsWith("10.0.0.1 of instance inner");
          assertThat(remark.remedy()).contains("web and inner in one vrrp_sync_group");
        });
  }

  @Test
  void aGatewayThatMovesWithTheVipOrIsNotNeededGetsNone() {
    assertThat(remarks(FILE + "vrrp_sync_group both {\n group {\n inner\n web\n }\n}\n")).isEmpty();
    assertThat(remarks(FILE.replace("192.0.2.10/24", "192.0.2.10/24\n10.0.0.2/24 dev eth1")))
        .isEmpty();
    assertThat(remarks(FILE.replace("lb_kind NAT", "lb_kind DR"))).isEmpty();
    assertThat(remarks(FILE.replace("10.0.0.1/24", "10.0.1.1/24"))).isEmpty();
  }
}
