package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import org.junit.jupiter.api.Test;

/** The warnings that {@code apply --all} prints. */
class NewWarningsTest {
  private static final String FILE =
      """
      cluster {
        director n1 10.1.0.11 site north
        director s1 10.2.0.11 site south
      }
      announce {
        virtual_ipaddress {
          198.51.100.10
        }
      }
      virtual_server 198.51.100.10 80 {
        real_server 10.1.0.21 80 { }
      }
      """;

  private static LoadResult load(String text) {
    return ConfigLoader.parse("new.conf", text, ConfigEnvironment.ofDirector("n1"));
  }

  @Test
  void onlyTheChangeThatBringsAWarningPrintsIt() {
    String wrong = FILE.replace("0.21 80", "0.21 81");
    assertThat(ConfigFileProblems.newWarnings(load(FILE), load(wrong)))
        .singleElement()
        .asString()
        .startsWith("warning: new.conf:11:")
        .contains("with DR the port cannot change: 81 is not 80; 80 is used");
    assertThat(ConfigFileProblems.newWarnings(load(wrong), load("# moved\n" + wrong))).isEmpty();
  }

  @Test
  void theKeyThatTheCommandSendsIsNotReportedAsMissing() {
    LoadResult next =
        ConfigLoader.parse(
            "new.conf",
            "connection_sync {\n key /nonexistent/sync.key\n peer 192.0.2.12\n}\n",
            ConfigEnvironment.ofThisHost());
    assertThat(next.diagnostics()).anyMatch(d -> d.code().equals(LoadResult.NO_SYNC_KEY));
    assertThat(ConfigFileProblems.newWarnings(load(FILE), next))
        .noneMatch(w -> w.contains("sync.key"));
  }
}
