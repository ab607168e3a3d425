package dev.sluice.diagnose.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A rule is proposed for the chain that drops packets, and none where no chain does. */
class PortBlockingChainTest {
  private static List<String> opened(String rules, String policy) {
    String text =
        """
        table inet sluice_vrrp {
        \tchain input {
        \t\ttype filter hook input priority filter; policy accept;
        \t\tip daddr @held drop
        \t}
        }
        table inet fw {
        \tchain rest {
        \t\treject
        \t}
        \tchain in {
        \t\ttype filter hook input priority filter; policy %s;
        \t\tct state established,related accept
        \t\tct state invalid drop
        \t\t%s
        \t}
        }
        """
            .formatted(policy, rules);
    return PortBlockingChain.of(text.lines().toList(), "input", 80).stream()
        .map(chain -> chain.commandToOpen(80))
        .toList();
  }

  @Test
  void theChainThatDropsIsNamed() {
    String command = "nft insert rule inet fw in tcp dport 80 accept";
    assertThat(opened("tcp dport 22 accept", "drop")).containsExactly(command);
    assertThat(opened("tcp dport { 79-81 } drop", "accept")).containsExactly(command);
    assertThat(opened("jump rest", "accept")).containsExactly(command);
    assertThat(opened("tcp dport 22 drop", "accept")).isEmpty();
    assertThat(opened("tcp dport { 80, 443 } accept", "drop")).isEmpty();
    assertThat(opened("udp dport 80 drop", "accept")).isEmpty();
  }

  @Test
  void iptablesHasItsOwnCommand() {
    List<String> lines =
        List.of("*filter", ":INPUT DROP [0:0]", "-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT");
    assertThat(PortBlockingChain.of(lines, "input", 80))
        .singleElement()
        .extracting(chain -> chain.commandToOpen(80))
        .isEqualTo("iptables -I INPUT -p tcp --dport 80 -j ACCEPT");
    assertThat(PortBlockingChain.of(lines, "input", 22)).isEmpty();
    assertThat(PortBlockingChain.of(List.of("*filter", ":INPUT ACCEPT [0:0]"), "input", 80))
        .isEmpty();
  }
}
