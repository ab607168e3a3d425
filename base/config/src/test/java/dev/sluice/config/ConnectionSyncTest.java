package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.reference.KeywordReference;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** {@code connection_sync}: directors that share their connections. */
final class ConnectionSyncTest {
  private static final String KEY = "/etc/sluice/sync.key";
  private static final String PAIR =
      """
      vrrp_instance A {
        interface eth0
        virtual_router_id 1
        unicast_src_ip 192.0.2.10
        unicast_peer {
          192.0.2.11
        }
        virtual_ipaddress {
          192.0.2.1
        }
      }
      vrrp_instance B {
        interface eth0
        virtual_router_id 2
        unicast_src_ip 192.0.2.10
        unicast_peer {
          192.0.2.11
          192.0.2.12
        }
        virtual_ipaddress {
          192.0.2.2
        }
      }
      """;

  private final FakeEnvironment machine = new FakeEnvironment().script(KEY);

  private LoadResult load(String text) {
    return ConfigLoader.parse("x", text, machine);
  }

  private static List<String> codes(LoadResult result) {
    return result.diagnostics().stream()
        .filter(d -> d.severity() != Diagnostic.Severity.INFO)
        .map(Diagnostic::code)
        .toList();
  }

  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  @Test
  void whatIsWritten() {
    LoadResult result =
        load(
            """
            connection_sync {
              key /etc/sluice/sync.key
              peer 192.0.2.11
              peer 2001:db8::12
              port 9000
              sync_wait 2.5
            }
            """
                + PAIR);
    assertThat(codes(result)).isEmpty();
    assertThat(result.configuration().connectionSync())
        .isEqualTo(
            new ConnectionSync(
                Path.of(KEY),
                List.of(ip("192.0.2.11"), ip("2001:db8::12")),
                9000,
                Duration.ofMillis(2500),
                false));
  }

  @Test
  void withoutPeerTheUnicastPeersAreMeantEachOnce() {
    LoadResult result = load("connection_sync {\nkey " + KEY + "\n}\n" + PAIR);
    assertThat(codes(result)).isEmpty();
    assertThat(result.configuration().connectionSync())
        .isEqualTo(
            new ConnectionSync(
                Path.of(KEY),
                List.of(ip("192.0.2.11"), ip("192.0.2.12")),
                8849,
                Duration.ofSeconds(10),
                false));
  }

  @Test
  void havingNoPeersIsAWarning() {
    LoadResult result = load("connection_sync {\nkey " + KEY + "\n}\n");
    assertThat(codes(result)).containsExactly("no-sync-peer");
    assertThat(result.verdict().exitStatus()).isZero();
  }

  /** One file may serve all directors: with another peer our own address does no harm. */
  @Test
  void nobodyButThisHostIsAWarning() {
    machine.addresses.put("eth0", List.of(ip("192.0.2.10")));
    String own = "connection_sync {\nkey " + KEY + "\npeer 192.0.2.10\n}\n";
    assertThat(load(own).diagnostics())
        .singleElement()
        .satisfies(d -> {
          assertThat(d.code()).isEqualTo("own-sync-peer");
          assertThat(d.message()).endsWith("this machine: 192.0.2.10");
          assertThat(d.position()).isNotNull().extracting(SourcePosition::line).isEqualTo(3);
        });
    assertThat(load(own.replace("}", "peer 192.0.2.11\n}")).diagnostics()).isEmpty();
  }

  @Test
  void withoutKeyNothingIsSharedAndTheFileIsGood() {
    LoadResult result = load("connection_sync {\npeer 192.0.2.11\n}\n");
    assertThat(codes(result)).containsExactly("no-sync-key");
    assertThat(result.verdict().exitStatus()).isZero();
    assertThat(result.configuration().connectionSync()).isNull();
  }

  @Test
  void anAbsentKeyFileIsNamedWithItsRemedy() {
    LoadResult result = load("connection_sync {\nkey /etc/none\npeer 192.0.2.11\n}\n");
    assertThat(result.diagnostics())
        .singleElement()
        .satisfies(d -> {
          assertThat(d.message()).isEqualTo("there is no key file /etc/none");
          assertThat(d.remedy()).contains("sluice sync-key /etc/none");
          assertThat(d.position()).isNotNull().extracting(SourcePosition::line).isEqualTo(2);
        });
    assertThat(result.verdict().exitStatus()).isZero();
    assertThat(result.configuration().connectionSync()).isNotNull();
  }

  @Test
  void aKeyFileThatAllMayReadIsAWarning() {
    Set<Path> open = new HashSet<>(Set.of(Path.of(KEY)));
    FakeEnvironment careless =
        new FakeEnvironment() {
          @Override
          public boolean othersMayRead(Path path) {
            return open.contains(path);
          }
        };
    careless.script(KEY);
    String text = "connection_sync {\nkey " + KEY + "\npeer 192.0.2.11\n}\n";
    assertThat(codes(ConfigLoader.parse("x", text, careless))).containsExactly("open-sync-key");
    open.clear();
    assertThat(codes(ConfigLoader.parse("x", text, careless))).isEmpty();
  }

  @Test
  void twoBlocksAreOne() {
    LoadResult result =
        load(
            "connection_sync {\nkey "
                + KEY
                + "\npeer 192.0.2.11\n}\nconnection_sync {\npeer 192.0.2.12\n}\n");
    assertThat(codes(result)).isEmpty();
    assertThat(result.configuration().connectionSync())
        .isNotNull()
        .extracting(ConnectionSync::peers)
        .isEqualTo(List.of(ip("192.0.2.11"), ip("192.0.2.12")));
  }

  @Test
  void theExplanationSaysThatKeepalivedDoesNotKnowIt() {
    assertThat(KeywordReference.load().explain("connection_sync").orElseThrow())
        .contains("origin:   a keyword of sluice; keepalived does not know it\n");
  }
}
