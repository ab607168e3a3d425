package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code check} and {@code simulate} with one file for two sites. */
class ClusterSitesVerbsTest {
  private static final List<String> DIRECTORS = List.of("n1", "n2", "s1", "s2");
  private static final String COMMON =
      """
      cluster {
        director n1 10.1.0.11 site north
        director n2 10.1.0.12 site north
        director s1 10.2.0.11 site south
        director s2 10.2.0.12 site south
      }
      virtual_server $VIP 80 {
        lb_kind DR
        real_server 10.1.0.21 80 { }
        real_server 10.2.0.21 80 { }
      }
      """;
  private static final String DNS =
      """
      @north $VIP=10.1.0.10
      @south $VIP=10.2.0.10
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          ${VIP}/24
        }
      }
      """
          + COMMON;
  private static final String ANYCAST =
      "$VIP=198.51.100.10\nannounce {\nvirtual_ipaddress {\n$VIP\n}\n}\n" + COMMON;

  @TempDir Path folder;

  private String write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text).toString();
  }

  @Test
  void bothFilesPassTheStrictCheck() throws IOException {
    for (String text : List.of(DNS, ANYCAST)) {
      String file = write("sluice.conf", text);
      for (String director : DIRECTORS) {
        CommandLine run = CommandLine.run("check", "--strict", "--director", director, file);
        assertThat(run.out()).isEmpty();
        assertThat(run.exitCode()).isZero();
      }
    }
  }

  @Test
  void aWeightIsComparedWithinTheSite() throws IOException {
    String tracked =
        "vrrp_track_process nginx {\nprocess nginx\nweight -5\n}\n"
            + DNS.replace("id 51", "id 51\ntrack_process { nginx }");
    assertThat(CommandLine.run("check", "--director", "s1", write("a.conf", tracked)).out())
        .contains("on s1 from 150 to 145, and s2 has 140");
  }

  @Test
  void eachSiteElectsItsOwnMasterWithTheFileAndWithItsExpansions() throws IOException {
    String file = write("sluice.conf", DNS);
    CommandLine whole = CommandLine.run("simulate", file, "--kill", "n1@15s");
    assertThat(whole.exitCode()).as(whole.out() + whole.err()).isZero();
    assertThat(whole.out())
        .contains("(vrid 51, eth0 in north)", "(vrid 51, eth0 in south)", "no warnings")
        .contains("n2 BACKUP -> MASTER", "s1 BACKUP -> MASTER")
        .doesNotContain("s2 BACKUP -> MASTER")
        .containsPattern(
            "10.1.0.10: \\d+ kept \\(10 through a change of director\\), 0 reset, 0 lost")
        .containsPattern("10.2.0.10: \\d+ kept, 0 reset, 0 lost");
    List<String> words = new ArrayList<>(List.of("simulate", "--kill", "n1@15s"));
    for (String director : DIRECTORS) {
      String text = CommandLine.run("check", "--director", director, "--expand", file).out();
      words.add(write(director + ".conf", text));
    }
    // Each line has its time; the two sites' events of one moment have no order.
    assertThat(CommandLine.run(words.toArray(String[]::new)).out().lines())
        .containsExactlyInAnyOrderElementsOf(whole.out().lines().toList());
  }

  @Test
  void aSitesNameStandsForItsDirectors() throws IOException {
    String file = write("sluice.conf", DNS);
    CommandLine dark = CommandLine.run("simulate", file, "--kill", "north@15s");
    assertThat(dark.out()).contains("n1 is killed", "n2 is killed").doesNotContain("s1 is killed");
    assertThat(dark.exitCode()).isEqualTo(3);
    assertThat(
            CommandLine.run("simulate", file, "--kill", "north@15s", "--start", "north@20s")
                .exitCode())
        .isZero();
    CommandLine apart = CommandLine.run("simulate", file, "--partition", "north,south@15s..25s");
    assertThat(apart.out())
        .contains("s2 no longer receives from n1", "no warnings")
        .doesNotContain("n2 no longer receives from n1");
  }

  @Test
  void anAnycastSiteIsDrainedWithoutBreakingAConnection() throws IOException {
    String file = write("sluice.conf", ANYCAST);
    CommandLine drained = CommandLine.run("simulate", file, "--drain", "north@30s..60s");
    assertThat(drained.exitCode()).as(drained.out() + drained.err()).isZero();
    assertThat(drained.out()).contains("through a change of director), 0 reset, 0 lost");
    assertThat(CommandLine.run("simulate", file, "--kill", "north@30s").exitCode()).isZero();
  }

  @Test
  void checkWarnsOfAListenAddressThatOnlyThisDirectorHas() throws IOException {
    LoadResult result =
        checkOnN1(
            """
            cluster {
              director n1 10.1.0.11
              director n2 10.1.0.12
            }
            api {
              listen 10.1.0.11:9180
              plain
            }
            """);
    assertThat(result.diagnostics())
        .anyMatch(
            d -> d.code().equals(LoadResult.LISTENS_ELSEWHERE) && d.message().startsWith("on n2"));
  }

  @Test
  void aPeerWithoutAListenLineIsAnInfo() throws IOException {
    String file =
        """
        cluster {
          director n1 10.1.0.11
          director n2 10.1.0.12
        }
        api {
          @n1 listen 10.1.0.11:9180
          %s
          plain
        }
        """;
    assertThat(checkOnN1(file.formatted("")).diagnostics())
        .filteredOn(d -> d.code().equals(LoadResult.NO_LISTEN))
        .singleElement()
        .satisfies(d -> {
          assertThat(d.severity()).isEqualTo(Diagnostic.Severity.INFO);
          assertThat(d.message()).isEqualTo("on n2: api has no listen");
          assertThat(d.remedy()).endsWith("@n2 listen 10.1.0.12:9180");
        });
    assertThat(checkOnN1(file.formatted("@n2 listen 10.1.0.12:9180")).diagnostics())
        .noneMatch(d -> d.code().equals(LoadResult.NO_LISTEN));
  }

  private LoadResult checkOnN1(String text) throws IOException {
    Path file = Path.of(write("sluice.conf", text));
    return OtherSitesCheck.addTo(
        ConfigLoader.load(file, ConfigEnvironment.ofDirector("n1")), file, null);
  }

  @Test
  void theLinesOfOtherSitesAreCheckedToo() throws IOException {
    assertThat(checkOnN1(DNS).diagnostics()).isEmpty();
    assertThat(checkOnN1(DNS.replace("=10.2.0.10", "=10.1.0.10")).diagnostics())
        .singleElement()
        .satisfies(d -> assertThat(d.message()).startsWith("on s1: ").contains("of site north"));
    LoadResult typo = checkOnN1(DNS.replace("lb_kind DR", "lb_kind DR\n@south delay_lop 5"));
    assertThat(typo.diagnostics()).hasSize(1);
    assertThat(typo.verdict().exitStatus()).isEqualTo(5);
    assertThat(checkOnN1(DNS.replace("lb_kind DR", "lb_kind DR\ndelay_lop 5")).diagnostics())
        .as("a common line is reported once")
        .hasSize(1);
  }

  @Test
  void aDrainIsSimulatedOnlyForAnnouncedAddresses() throws IOException {
    assertThat(CommandLine.run("simulate", write("a.conf", DNS), "--drain", "north@5s").err())
        .contains("--drain applies only to announced addresses", "--stop");
  }
}
