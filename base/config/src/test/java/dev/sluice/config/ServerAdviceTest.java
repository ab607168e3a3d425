package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.Diagnostic.Severity;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Advice about the servers behind a correct file. It is an info, so that --strict passes. */
final class ServerAdviceTest {
  private static final String SHARED_ADDRESS = "clients-share-address";
  private static final String AGENT = "agent-without-effect";

  @ParameterizedTest
  @CsvSource({
    "TCP, 22, 22, PerSourcePenaltyExemptList",
    "TCP, 2222, 22, PerSourcePenaltyExemptList",
    "TCP, 22, 2222, PerSourcePenaltyExemptList",
    "TCP, 21, 21, max_per_ip=0",
    "TCP, 25, 25, mynetworks",
    "TCP, 587, 587, smtpd_client_connection_count_limit",
    "TCP, 53, 53, allow-recursion",
    "UDP, 53, 53, allow-recursion"
  })
  void fullNatOnAWellKnownPortNamesTheServersSetting(
      String protocol, int port, int serverPort, String setting) {
    String text = service(port, "lb_kind FNAT;protocol " + protocol, serverPort, "");
    assertThat(advice(text, SHARED_ADDRESS))
        .singleElement()
        .satisfies(info -> assertThat(info.remedy()).contains(setting));
  }

  @ParameterizedTest
  @CsvSource({
    "22, lb_kind DR",
    "53, lb_kind NAT",
    "80, lb_kind FNAT",
    "22, lb_kind FNAT;protocol UDP",
    "25, lb_kind FNAT;proxy_protocol v2",
    "22, lb_kind FNAT;toa",
    "53, lb_kind FNAT;allow 203.0.113.0/24"
  })
  void otherServicesGetNoAdviceAboutTheSharedAddress(int port, String lines) {
    assertThat(advice(service(port, lines, port, ""), SHARED_ADDRESS)).isEmpty();
  }

  @Test
  void fullNatForOneServerCounts() {
    assertThat(advice(service(22, "lb_kind DR", 22, "lvs_method FNAT"), SHARED_ADDRESS)).hasSize(1);
  }

  @Test
  void eachApplicationIsMentionedOnce() {
    String text =
        service(53, "lb_kind FNAT;protocol UDP", 53, "")
            + service(53, "lb_kind FNAT;protocol TCP", 53, "")
            + service(22, "lb_kind FNAT;protocol TCP", 22, "");
    assertThat(advice(text, SHARED_ADDRESS))
        .map(Diagnostic::message)
        .satisfiesExactlyInAnyOrder(
            dns -> assertThat(dns).contains("DNS", "(and 1 more)"),
            ssh -> assertThat(ssh).contains("SSH").doesNotContain("more"));
  }

  @ParameterizedTest
  @CsvSource({
    "wlc, AGENT_CHECK {;connect_port 5555;}, its weight is 1",
    "wlc, HTTP_GET {;weight_header X-Weight;url {;path /;};}, its weight is 1",
    "rr, weight 100;AGENT_CHECK {;connect_port 5555;}, lb_algo rr ignores weights",
    "lc, weight 100;AGENT_CHECK {;connect_port 5555;}, lb_algo lc ignores weights"
  })
  void percentagesWithoutEffectArePointedOut(String scheduler, String lines, String reason) {
    assertThat(advice(service(80, "lb_algo " + scheduler, 80, lines), AGENT))
        .singleElement()
        .satisfies(info -> assertThat(info.message()).contains(reason));
  }

  @ParameterizedTest
  @CsvSource({"wlc, weight 100;AGENT_CHECK {;connect_port 5555;}", "rr, TCP_CHECK {;}"})
  void workingAgentsAndPlainChecksGetNoAdvice(String scheduler, String lines) {
    assertThat(advice(service(80, "lb_algo " + scheduler, 80, lines), AGENT)).isEmpty();
  }

  /** A semicolon separates the lines. Required lines that are missing get a usual value. */
  private static String service(int port, String lines, int serverPort, String serverLines) {
    String required =
        Stream.of("lb_algo wlc", "lb_kind DR", "protocol TCP")
            .filter(line -> !(";" + lines).contains(";" + line.substring(0, line.indexOf(' '))))
            .collect(Collectors.joining(";"));
    return "virtual_server 198.51.100.1 %d {;%s;%s;real_server 10.0.0.1 %d {;%s;};};"
        .formatted(port, required, lines, serverPort, serverLines)
        .replace(';', '\n');
  }

  private static List<Diagnostic> advice(String text, String code) {
    List<Diagnostic> all = ConfigLoader.parse("x", text, new FakeEnvironment()).diagnostics();
    assertThat(all).allMatch(diagnostic -> diagnostic.severity() == Severity.INFO);
    return all.stream().filter(diagnostic -> diagnostic.code().equals(code)).toList();
  }
}
