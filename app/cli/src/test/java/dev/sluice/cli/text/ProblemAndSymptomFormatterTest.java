package dev.sluice.cli.text;

import static dev.sluice.cli.text.ProblemReports.NOW;
import static dev.sluice.cli.text.ProblemReports.minor;
import static dev.sluice.cli.text.ProblemReports.outage;
import static dev.sluice.cli.text.ProblemReports.peer;
import static dev.sluice.cli.text.ProblemReports.report;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.cli.status.StatusReportFormatter;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProblemAndSymptomFormatterTest {
  @Test
  void oneDeadServiceComesBefore200MinorProblems() {
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(outage()), NOW, false, new RemedyDeduplicator()))
        .isEqualTo(
            """
              CRITICAL service_down for 41s
                  shop is down
                  remedy    start its servers
              warning servers_down for 2h
                  192.0.2.1:443/tcp: 1 of 2 servers is down (and 198 more like it)
                  remedy    start it
              notice config_edited for 2h
                  the file was edited
                  remedy    reload it
              198 not shown: sluice status -o wide
              details: sluice help service_down; sluice why service 192.0.2.10:80/tcp
            """);
  }

  @Test
  void theStatusPrintsEachRemedyOnce() {
    var screen = new ByteArrayOutputStream();
    // With one service fewer, the peer's warning is not the same as this director's.
    List<Problem> fewer = outage().subList(2, outage().size());
    new StatusReportFormatter(report(outage(), peer("in_sync", fewer)), NOW, true)
        .print(new PrintStream(screen, true, StandardCharsets.UTF_8), CommandWording.PLAIN);
    assertThat(screen.toString(StandardCharsets.UTF_8))
        .containsOnlyOnce("start its servers")
        .containsOnlyOnce("start it\n")
        .containsOnlyOnce("shop is down")
        .contains("remedy    the same as for servers_down above")
        .contains("remedy there: the same as for servers_down above");
  }

  @Test
  void wideListsEveryProblem() {
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(outage()), NOW, true, new RemedyDeduplicator()))
        .startsWith("  CRITICAL service_down")
        .contains(outage().stream().map(Problem::summary).toList())
        .doesNotContain("more");
  }

  @Test
  void theListIsCutAfterItIsSorted() {
    List<Problem> all = new ArrayList<>();
    minor()
        .forEach(p ->
            all.add(
                new Problem(
                    "code_" + all.size(),
                    Severity.WARNING,
                    p.subject(),
                    null,
                    p.summary(),
                    p.remedy(),
                    null,
                    List.of())));
    all.add(outage().getLast());
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(all), NOW, false, new RemedyDeduplicator()))
        .startsWith("  CRITICAL service_down")
        .contains("  191 not shown: ");
  }

  @Test
  void aBackupShowsTheOutageOfItsMasterFirst() {
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(minor(), peer("in_sync", outage())), NOW, false, new RemedyDeduplicator()))
        .startsWith("  CRITICAL service_down on lb2 for 41s\n      shop is down\n")
        .contains("  details on lb2: ");
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(List.of(), peer("in_sync", minor())), NOW, false, new RemedyDeduplicator()))
        .isEmpty();
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(List.of(), peer("down", outage())), NOW, false, new RemedyDeduplicator()))
        .isEmpty();
  }

  @Test
  void theSuggestedCommandCanBePastedIntoAShell() {
    Problem fault = ProblemCode.INSTANCE_FAULT.of(Subject.of(Subject.Kind.INSTANCE, "<web>"), "");
    assertThat(
            ProblemAndSymptomFormatter.problemList(
                report(List.of(fault)), NOW, false, new RemedyDeduplicator()))
        .endsWith("sluice why instance '<web>'\n");
  }
}
