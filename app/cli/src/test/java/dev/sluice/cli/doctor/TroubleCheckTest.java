package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The doctor is not silent about what status lists under Trouble. */
class TroubleCheckTest {
  @Test
  void warnsOfWhatNoOtherCheckReports() {
    List<String> warnings =
        List.of(
            "BIRD does not answer; remedy: systemctl start bird",
            "real_server dns web: no such name",
            "plane: the table is full; remedy: enlarge it",
            "answers are dropped; remedy: sysctl -w net.ipv4.ip_forward=1");
    List<Finding> found =
        List.of(
            Finding.ok("other", "no such name"),
            Finding.warn("connections", "the table is full", "more room"),
            Finding.fail("ip_forward", "it is 0", "sysctl -w net.ipv4.ip_forward=1"));
    assertThat(TroubleCheck.examine(warnings, List.of(), found))
        .containsExactly(
            Finding.warn("daemon", "BIRD does not answer", "systemctl start bird"),
            Finding.warn(
                "daemon", "real_server dns web: no such name", "see 'sluice status' and the log"));
  }

  @Test
  void aLongListIsCut() {
    List<String> warnings = IntStream.range(0, 50).mapToObj(i -> "problem " + i).toList();
    List<Finding> findings = TroubleCheck.examine(warnings, List.of(), List.of());
    assertThat(findings).hasSize(21);
    assertThat(findings.getLast().fact()).isEqualTo("and 30 more");
  }
}
