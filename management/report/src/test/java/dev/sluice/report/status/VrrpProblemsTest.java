package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.Severity;
import dev.sluice.sync.SyncSnapshot.Absence;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.copy.SecondPathRule.Verdict;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VrrpProblemsTest {
  private static List<Problem> problems(VrrpState state, VrrpSnapshot.SecondPath path) {
    var copies = new VrrpSnapshot.Copies(null, 8849, List.of(), List.of(), List.of(), path);
    Duration interval = Duration.ofSeconds(1);
    var instance =
        new VrrpSnapshot.Instance(
            "web",
            state,
            51,
            3,
            "eth1",
            null,
            150,
            150,
            "",
            List.of(),
            List.of(),
            null,
            0,
            interval,
            interval,
            true,
            null,
            Instant.EPOCH,
            null,
            Map.of(),
            List.of(),
            List.of(),
            VrrpSnapshot.Election.none(),
            new VrrpSnapshot.Lease(0, false),
            new VrrpSnapshot.Adverts(true, 0, 0, copies, Map.of()));
    return VrrpProblems.of(
        new VrrpSnapshot(List.of(instance), List.of(), List.of(), false, Map.of()), _ -> false);
  }

  @ParameterizedTest
  @CsvSource({
    "MASTER, CONTINUES, true, WARNING, the election with 198.51.100.12 continues on eth0",
    "MASTER, CONTINUES, false, WARNING, no other director sends adverts on eth0",
    "BACKUP, LINKED, true, WARNING, eth1 has a link",
    "FAULT, YIELDS, true, WARNING, another machine has the VIPs",
    "FAULT, UNPROVEN, false, CRITICAL, the VIPs may have no director"
  })
  void aLostCableIsReportedWithWhatTheSecondPathShows(
      VrrpState state, Verdict verdict, boolean peerAnswers, Severity severity, String text) {
    List<InetAddress> peers =
        peerAnswers ? List.of(InetAddress.ofLiteral("198.51.100.12")) : List.of();
    List<Problem> found =
        problems(state, new VrrpSnapshot.SecondPath("eth0", verdict, peers, peers));
    assertThat(found).extracting(Problem::severity).containsExactly(severity);
    assertThat(found.getFirst().summary()).contains(text);
  }

  @ParameterizedTest
  @CsvSource({
    "-60, false, true",
    "0, false, false",
    "5, false, false",
    "60, false, true",
    "-60, true, false"
  })
  void aPeerThatFellSilentWithOurFaultMayBeMaster(int seconds, boolean refused, boolean gone) {
    var absence = new Absence("lb2", null, Instant.ofEpochSecond(seconds), refused, false, null);
    assertThat(VrrpProblems.isGone(absence, Instant.EPOCH)).isEqualTo(gone);
  }
}
