package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The faults of the running file, and of those that it names, as {@code status} and {@code reload}
 * show them.
 */
class ConfigFileProblemsTest {
  @TempDir Path folder;

  private static List<String> of(String text) {
    return ConfigFileProblems.of(
            ConfigLoader.parse("x.conf", text, ConfigEnvironment.withEveryInterface("test")),
            "x.conf")
        .stream()
        .map(Problem::sentence)
        .toList();
  }

  private static final String SERVICE =
      """
      virtual_server 10.0.0.1 80 {
        protocol TCP
        real_server 10.0.0.2 80 {
        }
        real_sever 10.0.0.3 80 {
        }
      }
      """;

  @Test
  void aLostServerIsNamedWithItsRemedy() {
    assertThat(of(SERVICE))
        .singleElement()
        .asString()
        .startsWith("x.conf:5:3: unknown keyword 'real_sever' in virtual_server; the block is")
        .contains("real_server");
  }

  /** Many lines that keepalived complains about work nevertheless. */
  @Test
  void aGoodFileAndOneThatIsCorrectedAreNoTrouble() {
    String good = SERVICE.replace("real_sever", "real_server");
    assertThat(of(good)).isEmpty();
    assertThat(of(good.replace("protocol TCP", "ops\n  hysteresis 5"))).isEmpty();
  }

  @Test
  void ofVeryManyTheFirstAreNamed() {
    assertThat(of("typo\n".repeat(30)))
        .hasSize(11)
        .last()
        .isEqualTo("20 more errors; remedy: 'sluice check x.conf' shows all");
  }

  @Test
  void newContentsOfKeysAreChanges() throws IOException {
    Path key = Files.writeString(folder.resolve("sync.key"), "one");
    Configuration c =
        ConfigLoader.parse(
                "x.conf",
                "connection_sync {\n key " + key + "\n peer 10.0.0.9\n}\n",
                ConfigEnvironment.withEveryInterface("test"))
            .configuration();
    KeyFileSnapshot before = KeyFileSnapshot.of(c);
    assertThat(KeyFileSnapshot.of(c).changesSince(before)).isEmpty();
    assertThat(KeyFileSnapshot.of(c).changesSince(KeyFileSnapshot.NONE)).isEmpty();
    Files.writeString(key, "two");
    assertThat(KeyFileSnapshot.of(c).changesSince(before))
        .containsExactly(key + " has new contents");
  }
}
