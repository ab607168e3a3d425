package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The addresses that servers see with full NAT, by sluice's words and those of DPVS. */
final class LocalAddressTest {
  private static LoadResult read(String text) {
    return ConfigLoader.parse("x", text, new FakeEnvironment());
  }

  private static String service(String address, String server, String words) {
    return """
    virtual_server %s 80 {
      lb_algo rr
      protocol TCP
      %s
      real_server %s 8080 {
        TCP_CHECK {
        }
      }
    }
    """
        .formatted(address, words, server);
  }

  private static VirtualServer only(String text) {
    List<VirtualServer> all = read(text).configuration().virtualServers();
    assertThat(all).hasSize(1);
    return all.getFirst();
  }

  private static List<String> seen(Forwarding way) {
    assertThat(way.method()).isEqualTo(ForwardingMethod.FULLNAT);
    return way.fullNat().localAddresses().stream().map(InetAddress::getHostAddress).toList();
  }

  private static List<String> seenBy(VirtualServer service) {
    return seen(service.realServers().getFirst().forwarding());
  }

  @Test
  void aServerSeesThoseOfItsOwnIpVersion() {
    String words =
        "lb_kind FNAT\n local_address 192.0.2.5 2001:db8::5\n local_address 192.0.2.8-10";
    assertThat(seenBy(only(service("198.51.100.1", "10.0.0.1", words))))
        .containsExactly("192.0.2.5", "192.0.2.8", "192.0.2.9", "192.0.2.10");
    assertThat(seenBy(only(service("2001:db8:1::1", "2001:db8:2::1", words))))
        .containsExactly("2001:db8:0:0:0:0:0:5");
  }

  @Test
  void itHoldsForOneServerAndForTheSorryServer() {
    VirtualServer service =
        only(
            """
            virtual_server 198.51.100.1 80 {
              lb_algo rr
              lb_kind DR
              protocol TCP
              local_address 192.0.2.5
              sorry_server 10.0.0.9 8080
              sorry_server_lvs_method FNAT
              real_server 10.0.0.1 80 {
              }
              real_server 10.0.0.2 8080 {
                lvs_method FNAT
              }
            }
            """);
    assertThat(service.realServers())
        .extracting(r -> r.forwarding().method())
        .containsExactly(ForwardingMethod.DR, ForwardingMethod.FULLNAT);
    assertThat(service.realServers()).extracting(RealServer::port).containsExactly(80, 8080);
    VirtualServer.SorryServer sorry = Objects.requireNonNull(service.pool().sorryServer());
    assertThat(sorry.port()).isEqualTo(8080);
    assertThat(seen(sorry.forwarding())).containsExactly("192.0.2.5");
  }

  /** As in DPVS's tutorial, where the addresses get onto the device by this, too. */
  @Test
  void aFileOfDpvs() {
    String group =
        """
        local_address_group laddr_g1 {
          192.0.2.200 eth1
          192.0.2.202-203 eth1
        }
        """;
    String words = "lb_kind FNAT\n laddr_group_name laddr_g1\n establish_timeout 60";
    LoadResult result = read(service("198.51.100.1", "10.0.0.1", words) + group);
    assertThat(result.verdict().exitStatus()).isZero();
    Configuration read = result.configuration();
    VirtualServer service = read.virtualServers().getFirst();
    assertThat(seenBy(service)).containsExactly("192.0.2.200", "192.0.2.202", "192.0.2.203");
    assertThat(service.limits().tcpSeconds()).isEqualTo(60);
    assertThat(read.statics().addresses())
        .extracting(VirtualAddress::device)
        .containsExactly("eth1", "eth1", "eth1");
  }

  @Test
  void whatLeadsNowhereIsNamed() {
    LoadResult result =
        read(
            service("198.51.100.1", "10.0.0.1", "lb_kind FNAT\n laddr_group_name laddr_g2")
                + "local_address_group laddr_g1 {\n 192.0.2.200 dpdk0\n }\n");
    assertThat(result.diagnostics())
        .extracting(Diagnostic::code)
        .contains("unknown-group", "no-such-interface");
    assertThat(result.diagnostics())
        .extracting(Diagnostic::remedy)
        .contains("did you mean 'laddr_g1'?");
    assertThat(seenBy(result.configuration().virtualServers().getFirst())).isEmpty();
  }
}
