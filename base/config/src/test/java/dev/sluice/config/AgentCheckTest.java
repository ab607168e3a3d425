package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.CheckerPairing;
import dev.sluice.config.model.service.RealServer;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code AGENT_CHECK} and {@code weight_header} in a file. */
final class AgentCheckTest {
  private static final String AGENT = "AGENT_CHECK {\nconnect_port 5555\n}\n";

  private static LoadResult load(String service, String real) {
    String text =
        """
        virtual_server 192.0.2.1 80 {
          protocol TCP
          lb_algo wrr
          lb_kind DR
          %s
          real_server 192.0.2.2 80 {
            %s
          }
        }
        """
            .formatted(service, real);
    return ConfigLoader.parse("x", text, new FakeEnvironment());
  }

  private static RealServer server(LoadResult result) {
    return result.configuration().virtualServers().getFirst().realServers().getFirst();
  }

  private static List<String> codes(LoadResult result) {
    return result.diagnostics().stream().map(Diagnostic::code).toList();
  }

  @Test
  void anAgentDoesNotReplaceTheAutomaticCheck() {
    LoadResult result = load("auto_check", "weight 100\n" + AGENT);
    assertThat(codes(result)).isEmpty();
    assertThat(server(result).checkers())
        .extracting(Checker::keyword)
        .containsExactly("TCP_CHECK", "AGENT_CHECK");
  }

  @Test
  void anAgentAloneIsNoHealthCheck() {
    LoadResult result = load("", "weight 100\n" + AGENT);
    assertThat(codes(result)).containsExactly("no-check");
    assertThat(server(result).healthChecks()).isEmpty();
  }

  @Test
  void anAgentIsAskedAtItsOwnAddressAndNeverStartsDown() {
    RealServer server =
        server(load("alpha\nthrough_vip\nrise 3", "AGENT_CHECK {\nconnect_port 5555\nsend web\n}"));
    var agent = (Checker.Agent) server.checkers().getFirst();
    assertThat(agent.send()).isEqualTo("web");
    assertThat(agent.connection().through()).isNull();
    assertThat(agent.pace().alpha()).isFalse();
    assertThat(agent.pace().rhythm()).isNull();
    assertThat(server.copyForAddress(InetAddress.ofLiteral("192.0.2.3"), 80).checkers())
        .extracting(Checker::reporter)
        .containsExactly("AGENT_CHECK 192.0.2.3:5555");
  }

  @Test
  void anAgentWithoutPortIsLeftOut() {
    LoadResult result = load("auto_check", "AGENT_CHECK {\n}");
    assertThat(codes(result)).containsExactly("no-connect_port");
    assertThat(server(result).checkers()).extracting(Checker::keyword).containsExactly("TCP_CHECK");
  }

  @Test
  void noVerdictPassesBetweenAnAgentAndAHealthCheck() {
    List<Checker> agent = server(load("", AGENT)).checkers();
    List<Checker> tcp = server(load("auto_check", "")).checkers();
    assertThat(CheckerPairing.pair(agent, tcp)).containsExactly(-1);
    assertThat(CheckerPairing.pair(tcp, agent)).containsExactly(-1);
  }

  @Test
  void aWeightHeaderIsTheNameOfAHeader() {
    String check = "SSL_GET {\nweight_header %s\nurl {\npath /\n}\n}";
    assertThat(server(load("", check.formatted("X-Weight"))).checkers().getFirst().reporter())
        .isEqualTo("the header X-Weight");
    LoadResult faulty = load("", check.formatted("X-Weight:"));
    assertThat(codes(faulty)).containsExactly("not-a-name");
    assertThat(server(faulty).checkers().getFirst().reporter()).isNull();
  }
}
