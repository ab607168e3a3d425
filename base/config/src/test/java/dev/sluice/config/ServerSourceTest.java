package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code real_server dns}, {@code srv} and {@code file}. */
class ServerSourceTest {
  private static LoadResult load(String head, String body) {
    String text =
        "virtual_server %s {\nlb_algo rr\nlb_kind NAT\nprotocol TCP\n%s\n}\n".formatted(head, body);
    var machine = new FakeEnvironment().script("/usr/bin/true");
    return ConfigLoader.parse("x", text, machine);
  }

  private static List<String> codes(LoadResult result) {
    return result.diagnostics().stream()
        .filter(d -> d.severity() != Diagnostic.Severity.INFO)
        .map(Diagnostic::code)
        .toList();
  }

  @Test
  void sourcesAloneMakeAService() {
    LoadResult result =
        load(
            "192.0.2.10 80",
            """
            quorum 5
            real_server dns web.example.com 8080 nameserver 192.0.2.53 8600 interval 2 {
              weight 3
              TCP_CHECK {
              }
            }
            real_server srv _http._tcp.example.com. {
            }
            """);
    assertThat(codes(result)).isEmpty();
    VirtualServer service = result.configuration().virtualServers().getFirst();
    assertThat(service.realServers()).isEmpty();
    assertThat(service.pool().quorum()).isEqualTo(5);
    List<ServerSource> sources = Objects.requireNonNull(service.pool().policy()).sources();
    assertThat(sources)
        .map(source -> source.origin().label() + " " + source.template().port())
        .containsExactly(
            "dns web.example.com at 192.0.2.53:8600 8080", "srv _http._tcp.example.com. 80");
    assertThat(sources.getFirst().origin().interval()).isEqualTo(Duration.ofSeconds(2));
    assertThat(sources.getFirst().template().checkers()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "dns",
    "dns a..b",
    "dns 192.0.2.22",
    "file web.servers",
    "dns web.test 70000",
    "dns web.test nameserver ns1",
    "dns web.test interval 0",
    "dns web.test often",
    "file /web nameserver 192.0.2.53"
  })
  void aFaultyOneIsReportedOnceAndCostsOnlyItself(String words) {
    LoadResult result =
        load("192.0.2.10 80", "real_server 192.0.2.21 80 {\n}\nreal_server " + words + " {\n}");
    assertThat(codes(result)).hasSize(1);
    VirtualServer service = result.configuration().virtualServers().getFirst();
    assertThat(service.realServers()).hasSize(1);
    assertThat(service.pool().policy()).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "web.test 80, real_server dns web.test",
    "DNS web.test, real_server dns ",
    "dns web.test nameserver 192.0.2.53:8600, nameserver ADDRESS [PORT]"
  })
  void aNearMissGetsASuggestion(String words, String remedy) {
    assertThat(load("192.0.2.10 80", "real_server " + words + " {\n}").diagnostics().toString())
        .contains(remedy);
  }

  @Test
  void whatCannotFollowASourceIsSaid() {
    assertThat(codes(load("fwmark 7", "real_server dns web.test {\n}"))).contains("server-source");
    assertThat(codes(load("192.0.2.10 80", "real_server file /web {\n}")))
        .containsExactly("no-server-file");
    String script = "real_server dns web.test {\nMISC_CHECK {\nmisc_path /usr/bin/true\n}\n}";
    assertThat(codes(load("192.0.2.10 80", script))).contains("source-check");
  }
}
