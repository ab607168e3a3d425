package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.model.track.TrackProcess.Match;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which words of {@code process} are the program and which its parameters. */
class TrackProcessTest {
  private static TrackProcess read(String lines) {
    LoadResult result =
        ConfigLoader.parse(
            "x",
            """
            vrrp_track_process p {
              %s
            }
            vrrp_instance A {
              interface eth0
              virtual_router_id 1
              priority 100
              virtual_ipaddress {
                10.0.0.1
              }
              track_process {
                p
              }
            }
            """
                .formatted(lines),
            new FakeEnvironment());
    assertThat(result.diagnostics()).isEmpty();
    return result.configuration().trackers().processes().getFirst();
  }

  @Test
  void allWordsCount() {
    TrackProcess nginx = read("process \"/usr/sbin/nginx\" \"-c /etc/x.conf\" -q");
    assertThat(nginx.command()).containsExactly("/usr/sbin/nginx", "-c /etc/x.conf", "-q");
    assertThat(nginx.match()).isEqualTo(Match.EXACT);
    assertThat(read("process \"/opt/a b\" c").command()).containsExactly("/opt/a b", "c");
    assertThat(read("process \"sleep 9\"").command()).containsExactly("sleep", "9");
    assertThat(read("process sleep").match()).isEqualTo(Match.NONE);
  }

  @Test
  void howTheyAreCompared() {
    assertThat(read("process sleep 9\n param_match partial").match()).isEqualTo(Match.PARTIAL);
    assertThat(read("process sleep 9\n param_match initial").match()).isEqualTo(Match.INITIAL);
    assertThat(read("process sleep\n param_match").match()).as("none").isEqualTo(Match.EXACT);
  }

  /** As with keepalived, which says nothing of it and ends its test with status 0. */
  @ParameterizedTest
  @CsvSource({
    "vrrp_track_process, process nginx, process haproxy",
    "track_file, file /run/first, file /run/second",
    "vrrp_script, script /bin/true, script /bin/false"
  })
  void ofTwoWithOneNameTheFirstCounts(String block, String first, String second) {
    String twice = block + " web {\n  " + first + "\n}\n" + block + " web {\n  " + second + "\n}\n";
    LoadResult result = ConfigLoader.parse("x", twice, new FakeEnvironment());
    assertThat(result.diagnostics())
        .filteredOn(d -> d.code().equals("duplicate-name"))
        .singleElement()
        .satisfies(d -> {
          assertThat(d.counted()).isFalse();
          assertThat(d.position()).hasToString("x:4:" + (block.length() + 2));
          assertThat(d.consequence()).isEqualTo("only the first one is tracked");
        });
    var trackers = result.configuration().trackers();
    assertThat(trackers.processes())
        .allSatisfy(p -> assertThat(p.command()).containsExactly("nginx"));
    assertThat(trackers.files()).allSatisfy(f -> assertThat(f.file()).isEqualTo("/run/first"));
  }
}
