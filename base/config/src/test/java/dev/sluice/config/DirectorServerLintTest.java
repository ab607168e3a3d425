package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Which forwarding method works when the directors are also the real servers. */
final class DirectorServerLintTest {
  private static List<Diagnostic> remarks(String method, String server) {
    String text =
        """
        cluster {
          director lb1 192.0.2.11
          director lb2 192.0.2.12
        }
        vrrp_instance web {
          virtual_router_id 51
          virtual_ipaddress {
            192.0.2.10/24
          }
        }
        virtual_server 192.0.2.10 80 {
          %s
          real_server %s 80 { }
        }
        """
            .formatted(method, server);
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("lb1")).diagnostics().stream()
        .filter(remark -> remark.code().startsWith("director-as-"))
        .toList();
  }

  @Test
  void natGetsAWarningThatNamesDirectRouting() {
    for (String method : List.of("lb_kind NAT", "")) {
      assertThat(remarks(method, "192.0.2.12"))
          .singleElement()
          .satisfies(remark -> {
            assertThat(remark.severity()).isEqualTo(Diagnostic.Severity.WARNING);
            assertThat(remark.toString()).contains("lb2 (192.0.2.12)", "lb_kind DR");
          });
    }
  }

  @Test
  void fullNatWorksAndGetsOnlyANote() {
    assertThat(remarks("lb_kind FNAT", "192.0.2.12"))
        .singleElement()
        .satisfies(remark -> assertThat(remark.severity()).isEqualTo(Diagnostic.Severity.INFO))
        .satisfies(remark ->
            assertThat(remark.remedy()).startsWith("keep full NAT if programs on the directors"));
  }

  @Test
  void directRoutingAndOtherServersGetNoRemark() {
    assertThat(remarks("lb_kind DR", "192.0.2.12")).isEmpty();
    assertThat(remarks("lb_kind NAT", "192.0.2.21")).isEmpty();
  }
}
