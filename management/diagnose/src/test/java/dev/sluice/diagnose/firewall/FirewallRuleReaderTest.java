package dev.sluice.diagnose.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Rules as nft(8) and iptables-save(8) write them. */
class FirewallRuleReaderTest {
  private static FirewallMarkRule marking(String rule) {
    return FirewallRuleReader.parse(List.of(rule)).stream()
        .flatMap(r -> FirewallMarkRule.of(r).stream())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void marksAndTheLinesThatReplaceThem() {
    FirewallMarkRule nft =
        marking(
            "iifname \"eth0\" ip daddr 10.50.0.100 tcp dport { 80, 1000-2000 } counter packets 0"
                + " bytes 0 meta mark set 0x00000007");
    assertThat(nft.mark()).isEqualTo(7);
    assertThat(nft.matches())
        .containsExactly(
            "match device eth0 destination 10.50.0.100 protocol tcp port 80",
            "match device eth0 destination 10.50.0.100 protocol tcp port 1000-2000");
    FirewallMarkRule iptables =
        marking(
            "-A PREROUTING -s 198.51.100.0/24 -d 10.0.0.1/32 -p tcp -m multiport --dports"
                + " 80,8000:8010 -m comment --comment \"the shop\" -j MARK --set-xmark"
                + " 0x10/0xffffffff");
    assertThat(iptables.mark()).isEqualTo(16);
    assertThat(iptables.matches())
        .containsExactly(
            "match source 198.51.100.0/24 destination 10.0.0.1/32 protocol tcp port 80",
            "match source 198.51.100.0/24 destination 10.0.0.1/32 protocol tcp port 8000-8010");
    assertThat(marking("ip6 daddr 2001:db8::1 meta l4proto 17 meta mark set 0x00000008").matches())
        .containsExactly("match destination 2001:db8::1 protocol udp");
  }

  /** Half a translation would send others' packets to the service. */
  @Test
  void whatMatchLinesCannotSayIsLeftToThePerson() {
    for (String rule :
        List.of(
            "ip daddr 10.0.0.1 ct state new meta mark set 0x00000007",
            "ip daddr != 10.0.0.1 meta mark set 0x00000007",
            "ip daddr @vips meta mark set 0x00000007",
            "meta mark set 0x00000007",
            "-A PREROUTING ! -d 10.0.0.1/32 -j MARK --set-xmark 0x7/0xffffffff")) {
      FirewallMarkRule marking = marking(rule);
      assertThat(marking.mark()).as(rule).isEqualTo(7);
      assertThat(marking.matches()).as(rule).isEmpty();
    }
    assertThat(FirewallRuleReader.parse(List.of("meta mark set meta mark | 0x00000010")))
        .allMatch(r -> FirewallMarkRule.of(r).isEmpty());
  }
}
