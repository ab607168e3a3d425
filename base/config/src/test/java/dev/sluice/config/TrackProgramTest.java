package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code vrrp_track_program}, and the defaults that it brings to a cluster. */
final class TrackProgramTest {
  private static final String FILE =
      """
      cluster {
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      vrrp_track_program nginx {
        port 80 443
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
        track_program { nginx }
      }
      """;
  private static final ConfigEnvironment LB2 = ConfigEnvironment.ofDirector("lb2");

  private static Configuration clean(String text) {
    LoadResult loaded = ConfigLoader.parse("x", text, LB2);
    assertThat(loaded.diagnostics()).isEmpty();
    return loaded.configuration();
  }

  private static List<Checker> checks(String text) {
    return clean(text).trackers().programs().getFirst().checks();
  }

  @Test
  void eachPortIsCheckedAtTheDirectorSoThatARestartPassesAndAHangDoesNot() {
    assertThat(checks(FILE)).extracting(c -> c.tcpTarget().port()).containsExactly(80, 443);
    var check = (Checker.Tcp) checks(FILE).getFirst();
    assertThat(check.connection().address()).isEqualTo(InetAddress.ofLiteral("192.0.2.12"));
    assertThat(check.virtual()).containsExactly(InetAddress.ofLiteral("192.0.2.10"));
    assertThat(check.halfOpen()).isTrue();
    Checker.Pace pace = check.pace();
    Duration pauses = pace.delayBeforeRetry().multipliedBy(pace.retry());
    Duration timeouts = check.connection().timeout().multipliedBy(pace.retry() + 1L);
    assertThat(pauses).isGreaterThan(Duration.ofSeconds(1));
    assertThat(pace.delayLoop().plus(pauses).plus(timeouts)).isLessThan(Duration.ofMillis(3500));
  }

  @Test
  void noDirectorIsPreferredAlsoIfTheGroupTracks() {
    String grouped =
        FILE.replace("track_program { nginx }", "")
            + "vrrp_sync_group all {\ngroup { web }\ntrack_program { nginx }\n}\n";
    for (String text : List.of(FILE, grouped)) {
      Configuration read = ConfigLoader.parse("x", text, LB2).configuration();
      VrrpInstance web = read.vrrpInstances().getFirst();
      assertThat(web.election().priority()).isEqualTo(150);
      assertThat(web.timing().fastRelease()).isTrue();
      assertThat(read.trackers().programs()).hasSize(1);
    }
    assertThat(clean(FILE).vrrpInstances().getFirst().tracking().programs())
        .containsExactly(new TrackedObject("nginx", -100, false));
  }

  @Test
  void theExpansionMeansTheSame() {
    String expanded = ConfigFile.ofText("x", FILE).expand(LB2);
    assertThat(expanded).contains("half_open", "address 192.0.2.12", "fast_release on");
    assertThat(ConfigurationChanges.allBetween(clean(FILE), clean(expanded)))
        .containsExactly("cluster removed");
  }

  @Test
  void aWrittenCheckReplacesTheAutomaticOnes() {
    String text = FILE.replace("port 80 443", "port 8080\nHTTP_GET {\nurl {\npath /up\n}\n}");
    assertThat(checks(text))
        .singleElement()
        .isInstanceOfSatisfying(
            Checker.Http.class,
            http -> {
              assertThat(http.connection().port()).isEqualTo(8080);
              assertThat(http.pace().delayLoop()).hasSeconds(1);
            });
    assertThat(ConfigurationChanges.allBetween(clean(FILE), clean(text)))
        .singleElement()
        .asString()
        .startsWith("vrrp_track_program nginx");
  }

  @ParameterizedTest
  @CsvSource({
    "port 80 443, '', no-port",
    "443, https, not-a-number",
    "{ nginx }, { ngnix }, unknown-tracker",
    "track_program { nginx }, '', unused-program",
    "virtual_router_id 51, 'virtual_router_id 51\nnopreempt', weight-with-nopreempt",
    "443, '443\nMISC_CHECK { }', unknown-keyword"
  })
  void mistakesAreNamed(String right, String wrong, String code) {
    assertThat(ConfigLoader.parse("x", FILE.replace(right, wrong), LB2).diagnostics())
        .extracting(Diagnostic::code)
        .contains(code);
  }
}
