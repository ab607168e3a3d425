package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What an operator of full NAT has to know before it runs. */
final class FullNatLintTest {
  private static final String PAIR =
      """
      vrrp_instance VI {
        interface eth0
        virtual_router_id 7
        priority 100
        %s
        virtual_ipaddress {
          %s
        }
      }
      """;

  private static String service(String kind, String protocol, String words) {
    return """
    virtual_server 198.51.100.1 80 {
      lb_algo rr
      lb_kind %s
      protocol %s
      %s
      real_server 10.0.0.1 80 {
        TCP_CHECK {
        }
      }
    }
    """
        .formatted(kind, protocol, words);
  }

  private static List<Diagnostic> read(FakeEnvironment machine, String text) {
    return ConfigLoader.parse("x", text, machine).diagnostics();
  }

  private static List<String> codes(String text) {
    FakeEnvironment machine = new FakeEnvironment();
    machine.addresses.put("eth1", List.of(InetAddress.ofLiteral("10.0.0.5")));
    return read(machine, text).stream().map(Diagnostic::code).toList();
  }

  @Test
  void anAddressThatNoDeviceHasGetsNoAnswers() {
    assertThat(codes(service("FNAT", "TCP", "local_address 10.0.0.6")))
        .containsExactly("local-address-absent");
    assertThat(codes(service("FNAT", "TCP", "local_address 10.0.0.5"))).isEmpty();
    String pair = PAIR.formatted("", "10.0.0.6/24 dev eth1");
    assertThat(codes(pair + service("FNAT", "TCP", "local_address 10.0.0.6"))).isEmpty();
  }

  @Test
  void aTakeoverEndsConnectionsWithoutAVirtualAddress() {
    String ipv6 = PAIR.formatted("", "fe80::1/64\n 2001:db8::1/64");
    assertThat(codes(ipv6 + service("FNAT", "TCP", ""))).contains("local-address-stays");
    assertThat(codes(PAIR.formatted("", "198.51.100.1/24") + service("FNAT", "TCP", ""))).isEmpty();
    assertThat(codes(service("FNAT", "TCP", ""))).as("nobody takes over").isEmpty();
  }

  @Test
  void anAnnouncedVipIsNoLocalAddressThatMoves() {
    String sync = "connection_sync {\n key /k\n peer 192.0.2.2\n}\n";
    String pair = sync + PAIR.formatted("", "198.51.100.1/24\n 10.0.0.6/24 dev eth1");
    String announce = "announce {\n virtual_ipaddress {\n 10.0.0.6\n }\n}\n";
    assertThat(codes(pair + announce + service("FNAT", "TCP", ""))).contains("local-address-stays");
  }

  private static List<Diagnostic> addressStays(String announced, String text) {
    String announce = "announce {\n virtual_ipaddress {\n %s\n }\n}\n".formatted(announced);
    return read(new FakeEnvironment(), announce + text).stream()
        .filter(d -> d.code().equals("local-address-stays"))
        .toList();
  }

  @Test
  void aServiceThatFailsOverCannotCountOnAnAnnouncedVip() {
    String ipv6Server = service("FNAT", "TCP", "").replace("10.0.0.1", "2001:db8::21");
    String pairs =
        PAIR.formatted("", "198.51.100.1/24")
            + PAIR.formatted("", "fe80::1/64\n 2001:db8::1/64").replace("VI", "VI6");
    assertThat(addressStays("2001:db8::1", pairs + ipv6Server))
        .extracting(Diagnostic::severity)
        .containsExactly(Diagnostic.Severity.WARNING);

    String sync = "connection_sync {\n key /k\n peer 192.0.2.2\n}\n";
    String twoVips = sync + PAIR.formatted("", "198.51.100.1/24\n 10.0.0.6/24");
    String services = service("DR", "UDP", "") + service("FNAT", "TCP", "");
    assertThat(addressStays("10.0.0.6", twoVips + services))
        .singleElement()
        .satisfies(d -> assertThat(d.message()).contains("have the VIP on their loopback"));
  }

  @Test
  void anAnnouncedServiceGetsOnlyANoteThatItsConnectionsDependOnTheirDirector() {
    String pair = PAIR.formatted("", "198.51.100.1/24");
    String byAddress = service("FNAT", "TCP", "");
    String byMark =
        service("FNAT", "TCP", "match destination 198.51.100.1")
            .replace("198.51.100.1 80", "fwmark 7");
    for (String service : List.of(byAddress, byMark)) {
      assertThat(addressStays("198.51.100.1", pair + service))
          .singleElement()
          .satisfies(d -> {
            assertThat(d.severity()).isEqualTo(Diagnostic.Severity.INFO);
            assertThat(d.remedy()).contains("DR or TUN");
          });
    }
    assertThat(addressStays("198.51.100.1", byAddress)).as("without VRRP").isEmpty();
  }

  @Test
  void aMarkServiceIsAnnouncedOnlyIfItMatchesAnAnnouncedVip() {
    String pair = PAIR.formatted("", "198.51.100.1/24\n 198.51.100.2/24");
    String byMark =
        service("FNAT", "TCP", "match destination 198.51.100.1")
            .replace("198.51.100.1 80", "fwmark 7")
            .replace("10.0.0.1", "2001:db8::21");
    assertThat(addressStays("198.51.100.2", pair + byMark))
        .extracting(Diagnostic::severity)
        .containsExactly(Diagnostic.Severity.WARNING);
    assertThat(addressStays("198.51.100.1", pair + byMark))
        .extracting(Diagnostic::severity)
        .containsExactly(Diagnostic.Severity.INFO);
  }

  @Test
  void sharedConnectionsNeedALocalAddressThatMoves() {
    String sync = "connection_sync {\n key /k\n peer 192.0.2.2\n}\n";
    String front = PAIR.formatted("", "198.51.100.1/24");
    String both = PAIR.formatted("", "198.51.100.1/24\n 10.0.0.6/24 dev eth1");
    String stays = "local-address-stays";
    assertThat(codes(sync + front + service("FNAT", "TCP", ""))).contains(stays);
    assertThat(codes(sync + both + service("FNAT", "TCP", ""))).doesNotContain(stays);
    assertThat(codes(sync + both + service("FNAT", "TCP", "local_address 10.0.0.5")))
        .contains(stays);
    assertThat(codes(sync + both + service("FNAT", "TCP", "local_address 10.0.0.6")))
        .doesNotContain(stays);
  }

  @Test
  void wordsThatDoNotFit() {
    assertThat(codes(service("FNAT", "SCTP", ""))).containsExactly("full-nat-sctp");
    assertThat(codes(service("NAT", "TCP", "local_address 10.0.0.5")))
        .containsExactly("local-address-unused");
    assertThat(codes(service("FNAT", "TCP", "proxy_protocol v2"))).isEmpty();
    assertThat(codes(service("NAT", "TCP", "proxy_protocol v2")))
        .containsExactly("client-address-unused");
    assertThat(codes(service("FNAT", "TCP", "proxy_protocol v2\n toa")))
        .containsExactly("client-address-twice");
  }

  @Test
  void aSynProxyNeedsAllAnswers() {
    FakeEnvironment machine = new FakeEnvironment();
    assertThat(codes(service("FNAT", "TCP", "syn_proxy\n proxy_protocol v2"))).isEmpty();
    assertThat(codes(service("NAT", "TCP", "syn_proxy off"))).isEmpty();
    assertThat(codes(service("NAT", "TCP", "syn_proxy auto 500"))).isEmpty();
    for (String kind : List.of("DR", "TUN")) {
      assertThat(read(machine, service(kind, "TCP", "syn_proxy")))
          .singleElement()
          .satisfies(d -> {
            assertThat(d.code()).isEqualTo("syn-proxy");
            assertThat(d.message()).endsWith("10.0.0.1 has " + kind);
            assertThat(d.remedy()).contains("lb_kind NAT or FNAT", "one machine");
          });
    }
    assertThat(
            read(machine, service("FNAT", "UDP", "syn_proxy").replace("TCP_CHECK", "PING_CHECK")))
        .singleElement()
        .satisfies(d -> assertThat(d.message()).startsWith("syn_proxy is for TCP"));
    String ipv6 = service("FNAT", "TCP", "syn_proxy").replace("10.0.0.1", "2001:db8::1");
    assertThat(read(machine, ipv6))
        .singleElement()
        .satisfies(d -> assertThat(d.message()).contains("IP version"));
  }

  @Test
  void aScriptThatMasquerades() {
    FakeEnvironment machine =
        new FakeEnvironment() {
          @Override
          public String readScriptPrefix(Path script) {
            return """
            #!/bin/sh
            # iptables -j SNAT was here
            iptables -t nat -A POSTROUTING -d 10.0.0.0/24 -j MASQUERADE
            """;
          }
        };
    machine.script("/opt/master").users.add("keepalived_script");
    String pair = PAIR.formatted("notify_master /opt/master", "198.51.100.1/24");
    String global = "global_defs {\n enable_script_security\n}\n";
    assertThat(read(machine, global + pair + service("NAT", "TCP", "")))
        .singleElement()
        .satisfies(d -> {
          assertThat(d.code()).isEqualTo("masquerade");
          assertThat(d.message()).contains("/opt/master", "-d 10.0.0.0/24 -j MASQUERADE");
          assertThat(d.remedy()).startsWith("use lb_kind FNAT").contains("one machine");
        });
    assertThat(read(machine, global + pair + service("FNAT", "TCP", ""))).isEmpty();
  }

  @Test
  void aVipThatTheServersHaveForDirectRoutingIsNoLocalAddress() {
    String sync = "connection_sync {\n key /k\n peer 192.0.2.2\n}\n";
    String direct = service("DR", "UDP", "");
    String oneVip = sync + PAIR.formatted("", "198.51.100.1/24 dev eth1");
    String twoVips = sync + PAIR.formatted("", "198.51.100.1/24 dev eth1\n 10.0.0.6/24 dev eth1");
    String fullNat = service("FNAT", "TCP", "");
    assertThat(codes(oneVip + fullNat)).doesNotContain("local-address-stays");
    assertThat(codes(oneVip + direct + fullNat)).contains("local-address-stays");
    assertThat(codes(twoVips + direct + fullNat)).doesNotContain("local-address-stays");
    assertThat(codes(oneVip + direct.replace("10.0.0.1", "10.0.0.2") + fullNat))
        .as("the two services have different servers")
        .doesNotContain("local-address-stays");
    assertThat(codes(twoVips + direct + service("FNAT", "TCP", "local_address 198.51.100.1")))
        .contains("local-address-on-server");
  }

  @Test
  void aFirewallMarkNeedsNoProtocolLineForTheSynProxy() {
    String text =
        """
        virtual_server fwmark 7 {
          lb_algo rr
          lb_kind NAT
          syn_proxy on
          match destination 198.51.100.1 protocol tcp port 80
          real_server 10.0.0.1 80 {
            TCP_CHECK {
            }
          }
        }
        """;
    assertThat(codes(text)).doesNotContain("syn-proxy");
  }
}
