package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code check} compares weights with the distance between the directors' priorities. */
class ClusterWeightCheckTest {
  @TempDir Path folder;

  private String check(String director, int nginx, int other, String lines) throws IOException {
    String text =
        """
        cluster {
          director lb1 192.0.2.11
          director lb2 192.0.2.12
        }
        vrrp_track_process nginx {
          process nginx
          weight %d
        }
        vrrp_track_process other {
          process other
          weight %d
        }
        vrrp_instance web {
          virtual_router_id 51
          virtual_ipaddress {
            192.0.2.10/24
          }
          track_process {
            nginx
            other
          }
          %s
        }
        """
            .formatted(nginx, other, lines.replace(';', '\n'));
    Path file = Files.writeString(folder.resolve("sluice.conf"), text);
    CommandLine run = CommandLine.run("check", "--director", director, file.toString());
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    return run.out();
  }

  @ParameterizedTest
  @CsvSource({
    "-5, 0, '', 1",
    "5, 0, '', 1",
    "-10, 0, '', 1",
    "-11, 0, '', 0",
    "11, 0, '', 0",
    "-6, -6, '', 0",
    "-5, -20, '', 1",
    "-2, -3, '', 2",
    "-5, 0, priority 100, 0",
    "-20, 0, @lb1 priority 150;@lb2 priority 100, 1",
    "-20, 0, @lb1 priority 100;@lb2 priority 150, 1",
    "-5, 0, @lb2 priority 148, 0",
    "-1, 0, '', 1",
    "-5, 0, nopreempt, 1"
  })
  void eachUselessWeightIsNamedOnce(int nginx, int other, String lines, int warnings)
      throws IOException {
    assertThat(check("lb1", nginx, other, lines).lines().filter(line -> line.contains("warning")))
        .hasSize(warnings);
  }

  @Test
  void theWarningHasThePrioritiesThatTheFileDoesNotShow() throws IOException {
    assertThat(check("lb2", -5, 0, ""))
        .contains("sluice.conf:13:", "nginx lowers web on lb1 from 150 to 145, and lb2 has 140");
  }
}
