package dev.sluice.diagnose.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Rules about a virtual address that have no effect. */
class IneffectiveFirewallRuleTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("198.51.100.100");

  private static Optional<IneffectiveFirewallRule> judged(String rule, Integer... ports) {
    return IneffectiveFirewallRule.ofRedirect(
        FirewallRuleReader.parse(List.of(rule)).getFirst(), VIP, Set.of(ports));
  }

  @Test
  void aRedirectToTheServiceReachesNobody() {
    for (String rule :
        List.of(
            "ip daddr 198.51.100.100 udp dport 162 redirect to :10162",
            "ip daddr 198.51.100.100 udp dport 162 dnat to 198.51.100.100:10162",
            "-A PREROUTING -d 198.51.100.100/32 -p udp --dport 162 -j REDIRECT --to-ports 10162")) {
      assertThat(judged(rule, 10162))
          .as(rule)
          .hasValueSatisfying(vain -> {
            assertThat(vain.fact()).contains("port 10162 reaches no server");
            assertThat(vain.remedy()).contains("replace the rule with a virtual_server");
          });
      assertThat(judged(rule, 80)).as("to a program: " + rule).isEmpty();
    }
  }

  @Test
  void callsUnderTheAddressComeBack() {
    assertThat(judged("ip saddr 192.0.2.0/24 oifname \"eth0\" snat to 198.51.100.100", 5060))
        .isEmpty();
  }

  @Test
  void withoutConntrackTheyComeToTheService() {
    for (String rule :
        List.of(
            "ip saddr 192.0.2.0/24 snat to 198.51.100.100",
            "meta nfproto ipv4 snat ip to 198.51.100.100:1024-2000",
            "-A POSTROUTING -s 192.0.2.0/24 -j SNAT --to-source 198.51.100.100")) {
      FirewallRule read = FirewallRuleReader.parse(List.of(rule)).getFirst();
      assertThat(IneffectiveFirewallRule.ofSourceNat(read, VIP))
          .as(rule)
          .hasValueSatisfying(vain -> assertThat(vain.remedy()).contains("another address"));
      assertThat(IneffectiveFirewallRule.ofSourceNat(read, InetAddress.ofLiteral("192.0.2.1")))
          .isEmpty();
    }
  }
}
