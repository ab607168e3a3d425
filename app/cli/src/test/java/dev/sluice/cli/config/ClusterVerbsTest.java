package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code check} and {@code simulate} with a cluster's file, on a machine that is no director. */
class ClusterVerbsTest {
  private static final String FILE =
      """
      cluster {
        key /etc/sluice/sync.key
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      virtual_server 192.0.2.10 80 {
        lb_kind DR
        real_server 192.0.2.21 80 { }
        real_server 192.0.2.22 80 { }
      }
      """;

  @TempDir Path folder;

  private String write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text).toString();
  }

  @Test
  void checkNeedsTheNameOfADirector() throws IOException {
    String file = write("sluice.conf", FILE);
    CommandLine unnamed = CommandLine.run("check", file);
    assertThat(unnamed.exitCode()).isEqualTo(5);
    assertThat(unnamed.out()).contains("lb2 (192.0.2.12)", "--director lb1");
    assertThat(CommandLine.run("check", "--strict", "--director", "lb2", file).exitCode()).isZero();
    CommandLine unknown = CommandLine.run("check", "--director", "lb3", "--expand", file);
    assertThat(unknown.exitCode()).isEqualTo(5);
    assertThat(unknown.err()).contains("no director 'lb3'");
    assertThat(unknown.out()).isEmpty();
  }

  @Test
  void aPowerCutCostsLessThanASecondWithTheFileAndWithItsExpansions() throws IOException {
    String file = write("sluice.conf", FILE);
    CommandLine whole = CommandLine.run("simulate", file, "--kill", "lb1@15s");
    assertThat(whole.exitCode()).as(whole.err()).isZero();
    assertThat(whole.out())
        .containsPattern("15.000 s - +15\\.\\d+ s +nobody")
        .contains(", 0 reset, 0 lost");
    assertThat(
            CommandLine.run(
                "simulate", expand(file, "lb1"), expand(file, "lb2"), "--kill", "lb1@15s"))
        .isEqualTo(whole);
  }

  @Test
  void aMasterThatStallsForHalfASecondStaysMaster() throws IOException {
    String file = write("sluice.conf", FILE);
    assertThat(CommandLine.run("simulate", file, "--freeze", "lb1@15s..15.5s").out())
        .doesNotContainPattern("lb2 .*MASTER");
    assertThat(CommandLine.run("simulate", file, "--freeze", "lb1@15s..16s").out())
        .containsPattern("lb2 .*MASTER");
  }

  private String expand(String file, String director) throws IOException {
    return write(
        director + ".conf",
        CommandLine.run("check", "--director", director, "--expand", file).out());
  }
}
