package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.firewall.DroppingChain;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdvertFirewallCheckTest {
  private static final DroppingChain INPUT =
      new DroppingChain("table inet filter, chain input", true, "", "nft insert rule …");
  private static final DroppingChain PERHAPS = new DroppingChain("chain x", false, "", "");

  private static Configuration configuration() {
    return configuration("");
  }

  private static Configuration configuration(String more) {
    String text =
        """
        global_defs {
          dynamic_interfaces
        }
        vrrp_instance web {
          interface eth0
          virtual_router_id 51
          %s
          virtual_ipaddress {
            192.0.2.10/24
          }
        }
        """
            .formatted(more);
    return ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost()).configuration();
  }

  @Test
  void okIsSaidOnlyWhereNothingDrops() {
    assertThat(AdvertFirewallCheck.examine(null, configuration(), _ -> List.of()))
        .extracting(DoctorFinding::level)
        .containsExactly(DoctorFinding.Level.OK);
    assertThat(AdvertFirewallCheck.examine(null, configuration(), _ -> List.of(PERHAPS))).isEmpty();
    assertThat(AdvertFirewallCheck.examine(null, configuration(), _ -> null)).isEmpty();
    assertThat(
            AdvertFirewallCheck.examine(
                null, configuration(), a -> a.incoming() ? List.of(INPUT) : List.of()))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.level()).isEqualTo(DoctorFinding.Level.FAIL);
          assertThat(finding.remedy())
              .isEqualTo(INPUT.remedy() + " # and in the saved firewall rules");
        });
    assertThat(AdvertFirewallCheck.examine(null, EmptyConfiguration.get(), _ -> List.of(INPUT)))
        .isEmpty();
  }

  @Test
  void aFirewallThatPassesOnePeerOnlyAsEstablishedTrafficFails() {
    var unsure = new DroppingChain(INPUT.location(), false, INPUT.proof(), INPUT.remedy());
    InetAddress second = InetAddress.ofLiteral("192.0.2.3");
    Configuration unicast = configuration("unicast_peer {\n192.0.2.2\n192.0.2.3\n}");
    assertThat(
            AdvertFirewallCheck.examine(
                null,
                unicast,
                a ->
                    second.equals(a.sender())
                        ? List.of(a.unanswered() ? INPUT : unsure)
                        : List.of()))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.level()).isEqualTo(DoctorFinding.Level.FAIL);
          assertThat(finding.toString()).contains("only as established traffic", INPUT.remedy());
        });
    assertThat(AdvertFirewallCheck.examine(null, unicast, _ -> List.of(unsure))).isEmpty();
  }
}
