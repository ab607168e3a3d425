package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.SiteCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.testing.Samples;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The problems on a director of north, the first of three sites. */
class UnreachableSiteProblemsTest {
  private static final List<String> SOUTH = List.of("10.2.0.11", "10.2.0.12");
  private static final SiteReport SITES =
      new SiteReport(
          "north",
          SiteRole.UP,
          List.of(),
          List.of(),
          List.of(
              site("north", List.of("10.1.0.12")),
              site("south", SOUTH),
              site("west", List.of("10.3.0.11"))));

  private static SiteReport.Line site(String name, List<String> addresses) {
    return new SiteReport.Line(
        name,
        SiteCondition.UNKNOWN,
        null,
        null,
        null,
        addresses.stream().map(a -> new SiteReport.Director(null, a, false, false)).toList());
  }

  private static StatusReport.Real downServer(String address) {
    boolean reserve = !address.startsWith("10.1.");
    return Samples.of(
        StatusReport.Real.class,
        address,
        80,
        0,
        1,
        ServerCondition.DOWN,
        0,
        0,
        0L,
        0L,
        0L,
        null,
        List.of(),
        false,
        reserve);
  }

  private static List<String> problems(List<String> downPeers, String... downServers) {
    List<Problem> all = new ArrayList<>();
    downPeers.forEach(
        peer -> all.add(ProblemCode.PEER_DOWN.of(Subject.of(Subject.Kind.PEER, peer), peer)));
    var sites = new UnreachableSiteProblems(SITES, all);
    Problem ofService =
        ProblemCode.SERVERS_DOWN.of(Subject.of(Subject.Kind.SERVICE, "web"), "servers are down");
    all.add(ofService);
    sites.consider(
        Samples.of(
            StatusReport.Service.class,
            "198.51.100.10",
            80,
            "tcp",
            "wlc",
            "DR",
            ServiceCondition.DEGRADED,
            1,
            null,
            false,
            0L,
            0L,
            0L,
            Stream.of(downServers).map(UnreachableSiteProblemsTest::downServer).toList()),
        ofService);
    return sites.fold(all).stream().map(Problem::summary).toList();
  }

  @Test
  void aDarkSiteIsOneProblem() {
    assertThat(problems(SOUTH, "10.2.0.21", "10.2.0.22"))
        .containsExactly(
            "site south is unreachable: none of its directors answers (10.2.0.11, 10.2.0.12), and its servers fail their checks from here (10.2.0.21, 10.2.0.22)");
  }

  @Test
  void serversOfOtherSitesRemainAProblemOfTheService() {
    assertThat(problems(SOUTH, "10.2.0.21", "10.3.0.21")).hasSize(2).contains("servers are down");
    assertThat(problems(SOUTH, "10.2.0.21", "10.1.0.21")).hasSize(2).contains("servers are down");
  }

  @Test
  void aSiteWithADirectorThatAnswersIsNotUnreachable() {
    assertThat(problems(List.of("10.2.0.11", "10.1.0.12"), "10.2.0.21"))
        .containsExactly("10.2.0.11", "10.1.0.12", "servers are down");
  }
}
