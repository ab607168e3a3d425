package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** DPVS's lists of clients, and what {@code check} says about TOA and local ports. */
final class DpvsFileTest {
  private static String service(String address, String lines) {
    return """
    virtual_server %s 80 {
      lb_algo rr
      lb_kind FNAT
      protocol TCP
      %s
      real_server 10.0.0.1 8080 {
        TCP_CHECK {
        }
      }
    }
    """
        .formatted(address, lines);
  }

  private static String group(String kind, String... lines) {
    return kind + "_address_group g {\n" + String.join("\n", lines) + "\n}\n";
  }

  private static LoadResult read(String text) {
    return ConfigLoader.parse("x", text, new FakeEnvironment());
  }

  private static ConnectionLimits limits(LoadResult result, int service) {
    return result.configuration().virtualServers().get(service).limits();
  }

  private static List<String> text(List<ConnectionLimits.Net> nets) {
    return nets.stream().map(net -> net.address().getHostAddress() + "/" + net.bits()).toList();
  }

  @Test
  void groupsBecomeAllowAndDenyOfTheServicesFamily() {
    String lines = "waddr_group_name g\n daddr_group_name g\n";
    LoadResult result =
        read(
            group("deny", "192.0.2.9", "2001:db8::9")
                + service("198.51.100.1", lines + "allow 203.0.113.0/24")
                + service("2001:db8:1::1", lines)
                + group("allow", "192.0.2.8-10", "2001:db8::/64"));
    assertThat(result.diagnostics()).isEmpty();
    assertThat(text(limits(result, 0).allow()))
        .containsExactly("203.0.113.0/24", "192.0.2.8/32", "192.0.2.9/32", "192.0.2.10/32");
    assertThat(text(limits(result, 0).deny())).containsExactly("192.0.2.9/32");
    assertThat(text(limits(result, 1).allow())).containsExactly("2001:db8:0:0:0:0:0:0/64");
    assertThat(text(limits(result, 1).deny())).containsExactly("2001:db8:0:0:0:0:0:9/128");
  }

  @Test
  void aDenyGroupWinsOverALongerPrefixThatIsAllowed() {
    LoadResult result =
        read(
            group("allow", "192.0.2.9", "203.0.113.9", "192.0.0.0/16")
                + group("deny", "192.0.2.0/24")
                + service("198.51.100.1", "waddr_group_name g\n daddr_group_name g"));
    assertThat(text(limits(result, 0).deny())).containsExactly("192.0.2.0/24", "192.0.2.9/32");
  }

  @Test
  void emptyGroupsKeepNobodyOut() {
    LoadResult result =
        read(
            group("allow")
                + group("deny")
                + service("198.51.100.1", "waddr_group_name g\n daddr_group_name g"));
    assertThat(result.diagnostics()).isEmpty();
    assertThat(limits(result, 0)).isEqualTo(ConnectionLimits.none());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ipset:office", "192.0.2.9-8", "10.0.0.0-10.9.0.0", "-", "2001:db8::1"})
  void anAllowListWithoutAUsableLineAdmitsNobody(String line) {
    LoadResult result = read(group("allow", line) + service("198.51.100.1", "waddr_group_name g"));
    assertThat(result.diagnostics()).extracting(Diagnostic::code).contains("nobody-allowed");
    assertThat(text(limits(result, 0).deny())).containsExactly("0.0.0.0/0");
  }

  @Test
  void aGroupOfTheOtherKindIsAnError() {
    LoadResult result =
        read(group("allow", "192.0.2.9") + service("198.51.100.1", "daddr_group_name g"));
    assertThat(result.diagnostics()).extracting(Diagnostic::code).containsExactly("unknown-group");
  }

  @ParameterizedTest
  @CsvSource({"'', 1", "proxy_protocol disable, 1", "toa, 0", "toa off, 0", "proxy_protocol v2, 0"})
  void aServiceOfDpvsWithoutToaIsNamed(String line, int notes) {
    LoadResult result =
        read(
            group("local", "192.0.2.200 eth1")
                + service("198.51.100.1", "laddr_group_name g\n" + line));
    assertThat(result.diagnostics()).hasSize(notes).allMatch(d -> d.code().equals("dpvs-toa"));
    assertThat(result.verdict().strictExitStatus(result.diagnostics())).isZero();
  }

  @Test
  void fewLocalPortsAreNamedOnceAndLeaveTheExitStatus() {
    var tuned =
        new FakeEnvironment() {
          @Override
          public FullNatPortRange fullNatPorts() {
            return FullNatPortRange.of("1024\t65000");
          }
        };
    LoadResult result =
        ConfigLoader.parse("x", service("198.51.100.1", "") + service("198.51.100.2", ""), tuned);
    assertThat(result.diagnostics())
        .extracting(Diagnostic::message)
        .containsExactly(
            "net.ipv4.ip_local_port_range leaves full NAT 535 ports per local address and server");
    assertThat(result.verdict().strictExitStatus(result.diagnostics())).isZero();
  }
}
