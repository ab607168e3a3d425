package dev.sluice.diagnose.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A director at 192.0.2.11 with a database at 192.0.2.10:5432, behind various firewalls. */
class FirewallAuditTest {
  private static final String NFT = "nft --numeric list ruleset";
  private static final String INSTANCE =
      "vrrp_instance db {\n interface eth0\n virtual_router_id 51\n virtual_ipaddress {\n 192.0.2.10/24\n }\n}\n";
  private static final String SERVICE =
      "virtual_server 192.0.2.10 5432 {\n lb_kind NAT\n protocol TCP\n real_server 10.0.0.1 5432 {\n }\n}\n";

  private static final String UFW =
      """
      *filter
      :INPUT DROP [0:0]
      :ufw-before-input - [0:0]
      :ufw-after-input - [0:0]
      :ufw-not-local - [0:0]
      :ufw-skip-to-policy-input - [0:0]
      :ufw-user-input - [0:0]
      -A INPUT -j ufw-before-input
      -A INPUT -j ufw-after-input
      -A ufw-after-input -p tcp -m tcp --dport 5432 -j ufw-skip-to-policy-input
      -A ufw-after-input -m addrtype --dst-type BROADCAST -j ufw-skip-to-policy-input
      -A ufw-before-input -i lo -j ACCEPT
      -A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
      -A ufw-before-input -m conntrack --ctstate INVALID -j DROP
      -A ufw-before-input -j ufw-not-local
      -A ufw-before-input -j ufw-user-input
      -A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN
      -A ufw-not-local -j DROP
      -A ufw-skip-to-policy-input -j DROP
      -A ufw-user-input -s 192.0.2.12/32 -j ACCEPT
      """;

  private static final String FIREWALLD =
      """
      table inet firewalld {
      \tchain filter_PREROUTING {
      \t\ttype filter hook prerouting priority 10; policy accept;
      \t\ticmpv6 type { 134, 135 } accept
      \t\tmeta nfproto 10 fib saddr . mark . iif oif 0 drop
      \t}
      \tchain filter_INPUT {
      \t\ttype filter hook input priority 10; policy accept;
      \t\tct state { 0x2, 0x4 } accept
      \t\tct status 0x20 accept
      \t\tct state 0x1 drop
      \t\tiifname "lo" accept
      \t\tjump filter_INPUT_ZONES
      \t\treject with icmpx 3
      \t}
      \tchain filter_INPUT_ZONES {
      \t\tiifname "docker0" accept
      \t\tgoto filter_IN_public
      \t}
      \tchain filter_IN_public {
      \t\tjump filter_IN_public_allow
      \t\tmeta l4proto { 1, 58 } accept
      \t\treject with icmpx 3
      \t}
      \tchain filter_IN_public_allow {
      \t\ttcp dport 22 ct state { 0x8, 0x40 } accept
      \t\tmeta l4proto 112 ct state { 0x8, 0x40 } accept
      \t\t%s
      \t}
      }
      """;

  private final Map<String, String> outputs = new HashMap<>(Map.of(NFT, ""));
  private final Map<String, String> sysctls = new HashMap<>();
  private String file = INSTANCE + SERVICE;

  private final HostNetworkState host =
      new HostNetworkState() {
        @Override
        public List<Link> links() {
          return List.of(
              Link.of(2).name("eth0").build(),
              Link.of(3).name("eth1").build(),
              Link.of(4).name("docker0").build());
        }

        @Override
        public List<InterfaceAddress> addresses() {
          return List.of(
              InterfaceAddress.virtual(2, InetAddress.ofLiteral("192.0.2.11"), 24),
              InterfaceAddress.virtual(3, InetAddress.ofLiteral("10.0.0.254"), 24),
              InterfaceAddress.virtual(4, InetAddress.ofLiteral("172.17.0.1"), 16));
        }

        @Override
        public Optional<String> sysctl(String name) {
          return Optional.ofNullable(sysctls.get(name));
        }

        @Override
        public Optional<Route> routeTo(InetAddress address) {
          return Optional.of(
              new Route(
                  254,
                  address,
                  32,
                  null,
                  3,
                  null,
                  Route.UNICAST,
                  0,
                  0,
                  address instanceof Inet6Address,
                  0,
                  0));
        }
      };

  private record Audit(FirewallAudit audit, List<AuditedService> services) {}

  private Audit audit() {
    Configuration configuration =
        ConfigLoader.parse("test", file, ConfigEnvironment.ofDirector("lb1")).configuration();
    ServicePlan plan = ServicePlan.of(configuration, true, true);
    Firewall firewall =
        Firewall.read(
            command -> outputs.containsKey(command) ? outputs.get(command).lines().toList() : null,
            _ -> true,
            ip -> outputs.containsKey(ip + "tables-legacy-save"));
    return new Audit(
        new FirewallAudit(firewall, configuration, plan.rules(), host), AuditedService.of(plan));
  }

  /** Returns the kind of the finding and its lines, or "open". */
  private String result() {
    Audit audit = audit();
    return audit.audit.bypasses(audit.services).stream()
        .map(b -> (b.kind() + " " + String.join(", ", b.lines())).strip())
        .findFirst()
        .orElse("open");
  }

  private Optional<String> dependence() {
    Audit audit = audit();
    return audit.audit.dependence(audit.services);
  }

  private void legacy(String table, String chain, String policy, String rules) {
    outputs.put(
        "iptables-legacy-save",
        "*%s\n:%s %s [0:0]\n:f2b-sshd - [0:0]\n%s"
            .formatted(table, chain, policy, rules.replace("; ", "\n")));
  }

  private void nft(String policy, String rules) {
    outputs.put(
        NFT,
        """
        table inet filter {
        \tset office {
        \t\ttype ipv4_addr
        \t\telements = { 203.0.113.0/25,
        \t\t\t     203.0.113.128-203.0.113.255 timeout 60s expires 3s }
        \t}
        \tchain input {
        \t\ttype filter hook input priority 0; policy %s;
        %s
        \t}
        }
        """
            .formatted(policy, rules.replace("; ", "\n")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "ACCEPT # -A INPUT ! -s 203.0.113.1/32 -p tcp -m tcp --dport 5432 -j DROP # RESTRICTED allow 203.0.113.1",
        "ACCEPT # -A INPUT -s 203.0.113.1/32 -j ACCEPT; -A INPUT -i eth0 -p tcp --dport 5432 -j REJECT # RESTRICTED allow 203.0.113.1",
        "ACCEPT # -A INPUT -s 203.0.113.2/32 -j DROP # RESTRICTED deny 203.0.113.2",
        "ACCEPT # -A INPUT -m iprange --src-range 203.0.113.2-203.0.113.4 -j DROP # RESTRICTED deny 203.0.113.2/31, deny 203.0.113.4",
        "ACCEPT # -A INPUT -d 192.0.2.10/32 -j DROP # RESTRICTED deny 0.0.0.0/0",
        "DROP # -A INPUT -s 192.0.2.50/32 -p tcp --dport 5432 -j ACCEPT # RESTRICTED allow 192.0.2.50",
        "DROP # -A INPUT -s 203.0.113.1/32 -j ACCEPT # RESTRICTED allow 203.0.113.1",
        "DROP # -A INPUT -s 192.0.2.12/32 -j ACCEPT # CLOSED",
        "DROP # -A INPUT -p tcp -m multiport --dports 80,5000:6000 -j ACCEPT # open",
        "DROP # -A INPUT -i eth1 -j ACCEPT # BY_INTERFACE",
        "ACCEPT # -A INPUT -i eth1 -j DROP # BY_INTERFACE",
        "ACCEPT # -A INPUT -s 192.0.2.0/24 -p 112 -j ACCEPT # open",
        "ACCEPT # -A INPUT -s 127.0.0.0/8 ! -i lo -j DROP; -A INPUT -f -j DROP # open",
        "ACCEPT # -A INPUT -p tcp -m tcp ! --tcp-flags FIN,SYN,RST,ACK SYN -m state --state NEW -j DROP # open",
        "ACCEPT # -A INPUT -m mark --mark 0x8000/0x8000 -j DROP; -A INPUT -m rpfilter --invert -j DROP # open",
        "ACCEPT # -A INPUT -p tcp -m multiport --dports 22 -j f2b-sshd; -A f2b-sshd -s 203.0.113.2/32 -j REJECT # open",
        "ACCEPT # -A INPUT -p tcp -j f2b-sshd; -A f2b-sshd -s 203.0.113.2/32 -j REJECT # SSH_BANS",
        "ACCEPT # -A INPUT -p tcp -m connlimit --connlimit-above 9 -j DROP # UNKNOWN",
        "ACCEPT # -A INPUT -m rt --rt-type 0 -j DROP # open",
        "ACCEPT # -A INPUT -m set --match-set absent src -j DROP # UNKNOWN",
      })
  void iptablesRules(String policy, String rules, String expected) {
    legacy("filter", "INPUT", policy, rules);
    assertThat(result()).isEqualTo(expected);
    assertThat(dependence().isPresent()).isEqualTo(!expected.matches("open|CLOSED|SSH_BANS"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "drop # ct state 0x2 accept; ip saddr @office tcp dport 5432 accept # RESTRICTED allow 203.0.113.0/24",
        "accept # tcp dport 5432 ip saddr != @office counter packets 1 bytes 2 drop # RESTRICTED allow 203.0.113.0/24",
        "drop # ip saddr . tcp dport { 203.0.113.1 . 5432, 203.0.113.2 . 22 } accept # RESTRICTED allow 203.0.113.1",
        "accept # ip saddr vmap { 203.0.113.2 : drop, 203.0.113.3 : accept } # RESTRICTED deny 203.0.113.2",
        "drop # ip saddr 192.0.2.12 meta l4proto 112 accept; ip saddr 192.0.2.12 tcp dport 8849 accept # CLOSED",
        "drop # tcp dport > 1024 meta mark set 0x00000001 accept # open",
        "accept # meta nfproto 10 drop; ip6 saddr 2001:db8::/32 drop; udp dport 5432 drop # open",
        "accept # tcp flags != 0x2 / 0x1,0x2,0x4,0x10 ct state 0x8 drop; tcp flags & (0x1 | 0x2) == 0x1 | 0x2 drop # open",
        "accept # tcp dport 22 ip saddr @addr-set-sshd reject # open",
        "accept # tcp flags 0x2 limit rate over 10/second drop # UNKNOWN",
        "accept # rt type 0 counter packets 0 bytes 0 drop # open",
        "accept # tcp dport 22 jump {; accept; }; ip saddr 203.0.113.2 drop # RESTRICTED deny 203.0.113.2",
        "accept # tcp dport 5432 jump {; ip saddr @office accept; drop; } # RESTRICTED allow 203.0.113.0/24",
        "accept # ct state ! 0x2,0x4 ip saddr 203.0.113.2 drop # RESTRICTED deny 203.0.113.2",
        "accept # ct state & 0x8 == 0x8 drop # UNKNOWN",
        "accept # ip saddr @empty drop # UNKNOWN",
        "accept # tcp dport 5432 redirect to :6432 # REDIRECTED",
      })
  void nftRules(String policy, String rules, String expected) {
    nft(policy, rules);
    assertThat(result()).isEqualTo(expected);
  }

  @Test
  void ufwAndFirewalld() {
    outputs.put(NFT, FIREWALLD.formatted(""));
    assertThat(result()).isEqualTo("CLOSED");
    outputs.put(NFT, FIREWALLD.formatted("tcp dport 5432 ct state { 0x8, 0x40 } accept"));
    assertThat(result()).isEqualTo("open");
    outputs.put(NFT, FIREWALLD.formatted("ip saddr 203.0.113.0/24 tcp dport 5432 accept"));
    assertThat(result()).isEqualTo("RESTRICTED allow 203.0.113.0/24");
    outputs.put(NFT, "");
    outputs.put("iptables-legacy-save", UFW);
    assertThat(result()).isEqualTo("CLOSED");
    outputs.put("iptables-legacy-save", UFW + "-A ufw-user-input -p tcp --dport 5432 -j ACCEPT");
    assertThat(result()).isEqualTo("open");
  }

  @Test
  void whatNftCannotDecodeIsReadFromIptablesAndIpset() {
    outputs.put(
        NFT,
        "table ip filter {\nchain INPUT {\ntype filter hook input priority 0; policy accept;\nxt match set drop\n}\n}");
    assertThat(result()).isEqualTo("UNKNOWN");
    outputs.put(
        "iptables-nft-save",
        "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -m set --match-set banned src -j DROP");
    outputs.put("ipset save banned", "create banned hash:net family inet\nadd banned 10.9.0.0/16");
    assertThat(result()).isEqualTo("RESTRICTED deny 10.9.0.0/16");
  }

  @Test
  void aLongListOfBansIsNotPrinted() {
    legacy(
        "filter",
        "INPUT",
        "ACCEPT",
        IntStream.range(0, 300)
            .mapToObj(i -> "-A INPUT -s 198.18.%d.%d/32 -j DROP".formatted(i / 100, i % 100 * 2))
            .collect(Collectors.joining("\n")));
    assertThat(result()).isEqualTo("RESTRICTED");
  }

  @Test
  void aFailedListingIsNotAnEmptyFirewall() {
    assertThat(Firewall.read(_ -> null, _ -> true, _ -> false).isUnknown()).isTrue();
    assertThat(Firewall.read(_ -> List.of(), _ -> true, _ -> false).isUnknown()).isFalse();
    assertThat(Firewall.read(_ -> null, _ -> false, _ -> false).isUnknown()).isFalse();
  }

  @Test
  void aFirewallThatCannotBeReadMayApply() {
    outputs.remove(NFT);
    assertThat(dependence())
        .hasValueSatisfying(why -> assertThat(why).contains("nft list ruleset"));
  }

  @Test
  void aMarkServiceIsFoundByItsMatchLinesOrByItsRule() {
    String marked = INSTANCE + SERVICE.replace("192.0.2.10 5432", "fwmark 7");
    nft(
        "accept",
        "ip daddr 192.0.2.10 tcp dport 443 meta mark set 0x7; meta mark 0x7 tcp dport 443 ip saddr != @office drop");
    file = marked;
    assertThat(result()).isEqualTo("RESTRICTED allow 203.0.113.0/24");
    assertThat(dependence()).hasValueSatisfying(why -> assertThat(why).contains("a mark"));
    file = marked.replace("protocol TCP", "match destination 192.0.2.10");
    assertThat(result()).isEqualTo("RESTRICTED allow 203.0.113.0/24");
    file = marked.replace("protocol TCP", "match destination 192.0.2.10 port 80");
    assertThat(result()).isEqualTo("open");
  }

  private void serveAllPorts() {
    file =
        INSTANCE
            + SERVICE
                .replace("192.0.2.10 5432", "fwmark 7")
                .replace("protocol TCP", "match destination 192.0.2.10");
  }

  @Test
  void aServiceOnAllPortsDependsOnAFirewallThatOpensOnlySome() {
    serveAllPorts();
    nft("drop", "tcp dport { 80, 443 } accept");
    assertThat(result()).isEqualTo("BY_PORT");
    assertThat(dependence()).hasValueSatisfying(why -> assertThat(why).contains("some ports"));
  }

  @Test
  void portsInSetsAndMapsAreExamined() {
    serveAllPorts();
    nft("accept", "ip saddr 203.0.113.2 tcp dport vmap { 5432 : drop }");
    assertThat(result()).isEqualTo("RESTRICTED deny 203.0.113.2");
    outputs.put(
        NFT,
        """
        table inet filter {
        set databases {
        type inet_service
        elements = { 3306, 5432 }
        }
        chain input {
        type filter hook input priority 0; policy accept;
        tcp dport @databases ip saddr 203.0.113.2 drop
        }
        }
        """);
    assertThat(result()).isEqualTo("RESTRICTED deny 203.0.113.2");
  }

  @Test
  void rulesForBgpAndTheApiRestrictNoService() {
    serveAllPorts();
    file += "api {\n listen 192.0.2.11:9180\n plain\n}\n";
    nft("drop", "ip saddr 203.0.113.1 tcp dport { 179, 9180 } accept");
    assertThat(result()).isEqualTo("CLOSED");
  }

  @Test
  void anIpv6ServiceHasItsOwnRules() {
    file = SERVICE.replace("192.0.2.10", "2001:db8::10").replace("10.0.0.1", "2001:db8::21");
    legacy("filter", "INPUT", "DROP", "");
    assertThat(result()).isEqualTo("open");
    nft("drop", "ip6 saddr 2001:db8:7::/48 accept");
    assertThat(result()).isEqualTo("RESTRICTED allow 2001:db8:7::/48");
  }

  @Test
  void aClosedServiceBesideAnOpenOneIsDeliberate() {
    file += SERVICE.replace("10 5432", "10 80");
    nft("drop", "tcp dport 80 accept");
    assertThat(dependence()).hasValueSatisfying(why -> assertThat(why).contains("no client of"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "-o eth1 -j MASQUERADE # true",
        "-d 10.0.0.0/24 -j SNAT --to-source 10.0.0.254 # true",
        "-s 10.0.0.0/24 -m ipvs --vaddr 192.0.2.10 --vport 5432 -j MASQUERADE # true",
        "-m ipvs --vaddr 192.0.2.10 --vport 80 -j MASQUERADE # false",
        "-o eth0 -j MASQUERADE # false",
        "-m mark ! --mark 0x4000/0x4000 -j RETURN; -A POSTROUTING -j MARK --set-xmark 0x4000/0x0; -A POSTROUTING -j MASQUERADE # false",
        "-s 172.17.0.0/16 ! -o docker0 -j MASQUERADE # false",
        "-s 10.0.0.1/32 -d 10.0.0.1/32 -p tcp --dport 5432 -j MASQUERADE # false",
      })
  void masquerading(String rule, boolean hidesClients) {
    legacy("nat", "POSTROUTING", "ACCEPT", "-A POSTROUTING " + rule);
    assertThat(dependence().isPresent()).isEqualTo(hidesClients);
    sysctls.put("net.ipv4.vs.conntrack", "0");
    assertThat(dependence()).isEmpty();
  }
}
