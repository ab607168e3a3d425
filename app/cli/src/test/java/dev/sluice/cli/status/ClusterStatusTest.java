package dev.sluice.cli.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.ClusterReport;
import dev.sluice.api.status.ClusterReport.Director;
import dev.sluice.api.status.ClusterReport.Rates;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.text.ProblemReports;
import dev.sluice.cli.text.RemedyDeduplicator;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What status shows of the other directors. */
class ClusterStatusTest {
  @Test
  void aSiteWithSeveralDirectorsHasASum() {
    var cluster =
        new ClusterReport(
            List.of(
                new Director("a1", true, "A", "up", "", "1.0", 3L, new Rates(12, 0.4, 0)),
                new Director("a2", false, "A", "unreachable", "no answer", null, null, null),
                new Director("b1", false, "B", "drain", "drained", "1.1", 2L, new Rates(0, 0, 2))),
            List.of(
                new ClusterReport.Site("A", new Rates(12, 0.4, 0)),
                new ClusterReport.Site("B", new Rates(0, 0, 2))));
    assertThat(ClusterStatusFormatter.of(cluster))
        .isEqualTo(
            """
              NAME   SITE  STATE        VERSION  REVISION  SERVED/S  FAILED/S  REASON
              a1     A     UP           1.0      3         12        0.4
              a2     A     UNREACHABLE  -        -         -         -         no answer
              (sum)  A                                     12        0.4
              b1     B     DRAIN        1.1      2         2?        0         drained
            """);
  }

  @Test
  void aProblemOfSeveralPeersAppearsOnce() {
    StatusReport.Peer peer = ProblemReports.peer("in_sync", ProblemReports.outage());
    assertThat(peers(ProblemReports.report(List.of(), peer, peer)))
        .containsOnlyOnce("shop is down")
        .contains("Trouble on lb2, lb2: shop is down", "remedy there: start its servers");
  }

  @Test
  void aProblemThatThisDirectorHasTooIsNotRepeated() {
    StatusReport.Peer peer = ProblemReports.peer("in_sync", ProblemReports.outage());
    assertThat(peers(ProblemReports.report(ProblemReports.outage(), peer)))
        .doesNotContain("shop is down")
        .contains("also on lb2: service_down");
  }

  private static String peers(StatusReport report) {
    return PeerStatusFormatter.of(report, ProblemReports.NOW, false, new RemedyDeduplicator());
  }
}
