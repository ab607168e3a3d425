package dev.sluice.cli.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code sluice simulate} says about the connections of clients. */
class SimulateConnectionsTest {
  private static final String VRRP =
      """
      vrrp_instance VI_1 {
        interface eth0
        virtual_router_id 51
        @a priority 150
        @b priority 100
        virtual_ipaddress {
          198.51.100.10
        }
      }
      """;
  private static final String ANNOUNCE = "announce {\n virtual_ipaddress {\n 198.51.100.10\n}\n}\n";
  private static final String SYNC = "connection_sync {\n key /etc/sluice/key\n peer 10.0.0.1\n}\n";
  private static final String SERVICE =
      """
      virtual_server 198.51.100.10 80 {
        lb_algo rr
        lb_kind DR
        protocol TCP
        delay_loop 2
        real_server 10.0.1.1 80 {
          TCP_CHECK {
            connect_timeout 1
          }
        }
        @^small real_server 10.0.1.2 80 {
        @^small }
      }
      """;

  @TempDir Path folder;

  /** What it prints for two directors with this file, with one space for many. */
  private String simulate(String file, String options) throws IOException {
    List<String> line = new ArrayList<>(List.of("simulate"));
    for (String name : List.of("a", "b")) {
      line.add(Files.writeString(folder.resolve(name + ".conf"), file).toString());
    }
    line.addAll(List.of(options.split(" ", -1)));
    CommandLine result = CommandLine.run(line.toArray(String[]::new));
    assertThat(result.err()).isEmpty();
    assertThat(result.exitCode()).as(result.out()).isEqualTo(ExitCode.OK);
    return result.out().replaceAll(" +", " ");
  }

  @Test
  void aFailoverResetsConnectionsWithoutSyncAndKeepsThemWithIt() throws IOException {
    assertThat(simulate(VRRP + SERVICE, "--kill a@20.5s"))
        .contains(" 10 reset b does not have them: it has no connection_sync", "no warnings");
    assertThat(simulate(VRRP + SYNC + SERVICE, "--kill a@20.5s"))
        .contains("kept (10 through a change of director), 0 reset, 0 lost");
  }

  /** Only the one is reset that began at a when b could no longer hear of it. */
  @Test
  void connectionsThatBeganAtTheBackupGoOnWhenTwoMastersMeet() throws IOException {
    assertThat(simulate(VRRP + SYNC + SERVICE, "--partition a/b@20s..40s"))
        .contains("(19 through a change of director), 1 reset, 0 lost")
        .contains("24.850 s 1 reset b has not received them from a");
  }

  @Test
  void thePlaneOfAFrozenMasterStillReportsItsConnections() throws IOException {
    assertThat(simulate(VRRP + SYNC + SERVICE, "--freeze a@20s..40s"))
        .contains("through a change of director), 0 reset, 0 lost");
  }

  @Test
  void aRestartOfTheMasterKeepsAll() throws IOException {
    assertThat(simulate(VRRP + SYNC + SERVICE, "--stop a@20s --start a@30s"))
        .contains("through a change of director), 0 reset, 0 lost");
  }

  @Test
  void aServerThatTheBackupLacksCostsItsConnections() throws IOException {
    assertThat(simulate(VRRP + SYNC + SERVICE.replace("small", "b"), "--kill a@20.5s"))
        .contains(" 5 reset their server 10.0.1.2:80 is down or missing on b");
  }

  @Test
  void connectionsAreLostWithTheirServer() throws IOException {
    assertThat(simulate(ANNOUNCE + SYNC + SERVICE, "--kill 10.0.1.1@30s"))
        .containsPattern("30.000 s - 30.000 s \\d+ lost their server 10.0.1.1 lost power");
  }

  @Test
  void connectionsAreLostInALongOutage() throws IOException {
    assertThat(simulate(VRRP + SERVICE, "--kill a@20s --kill b@20s --start b@60s"))
        .contains(" 10 lost no answer for 30 s: their packets go to a, which is down or cut off");
  }

  @Test
  void aDrainOfAnAnnouncingDirectorKeepsConnectionsOnlyIfTheyAreShared() throws IOException {
    assertThat(simulate(ANNOUNCE + SERVICE, "--drain a@30s"))
        .contains(" 5 reset b does not have them");
    assertThat(simulate(ANNOUNCE + SYNC + SERVICE, "--drain a@30s"))
        .contains("kept (5 through a change of director), 0 reset, 0 lost");
  }

  @Test
  void aSearchPrintsHowToReplayTheWorstRun() throws IOException {
    String file = ANNOUNCE + SERVICE.replaceAll("(?m)^.*small.*\n", "");
    List<String> lines =
        simulate(file, "--runs 20")
            .lines()
            .dropWhile(l -> !l.startsWith("most connections broken"))
            .toList();
    int broken = Integer.parseInt(lines.getFirst().replaceAll("\\D", ""));
    String json = simulate(file, lines.get(1).strip() + " --json");
    assertThat(
            Pattern.compile("\"count\":(\\d+)")
                .matcher(json)
                .results()
                .mapToInt(match -> Integer.parseInt(match.group(1)))
                .sum())
        .isEqualTo(broken);
  }

  @Test
  void json() throws IOException {
    assertThat(simulate(VRRP + SERVICE, "--kill a@20.5s --json"))
        .contains(
            "\"connections\":[{\"address\":\"198.51.100.10\",\"kept\":",
            "\"reset\":10,\"lost\":0,\"moved\":0")
        .contains(
            "\"fate\":\"reset\",\"count\":10,\"cause\":\"b does not", "\"connections_omitted\":[]");
  }

  @ParameterizedTest
  @CsvSource({
    "protocol TCP, protocol UDP, only TCP services have clients",
    "lb_kind DR, lb_kind FNAT, not simulated with lb_kind FNAT"
  })
  void whatHasNoClientsIsNamed(String line, String other, String sentence) throws IOException {
    assertThat(simulate(VRRP + SERVICE.replace(line, other), "--kill a@20s"))
        .contains(sentence)
        .doesNotContain("kept");
  }
}
