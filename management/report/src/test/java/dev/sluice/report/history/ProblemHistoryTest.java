package dev.sluice.report.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.report.log.JournalLogFormatter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ProblemHistoryTest {
  private static final Subject SHOP =
      new Subject(Subject.Kind.SERVICE, "192.0.2.10:80/tcp", "shop");
  private static final Problem DOWN = ProblemCode.SERVICE_DOWN.of(SHOP, "refused");

  private final ProblemHistory history = new ProblemHistory();

  private List<Problem> read(int second, Problem... found) {
    return history.collect(List.of(found), Instant.ofEpochSecond(second));
  }

  private List<String> events(int second, Problem... found) {
    return history.advance(read(second, found)).stream()
        .map(e -> JournalLogFormatter.of(e).getFirst().text())
        .toList();
  }

  @Test
  void aProblemKeepsItsAgeWhileItsTextAndSeverityChange() {
    assertThat(events(1, DOWN.criticalIf(false)))
        .containsExactly("problem service_down began (warning): refused");
    assertThat(events(2, DOWN))
        .containsExactly("problem service_down changed (now critical): refused");
    assertThat(
            events(3, ProblemCode.SERVICE_DOWN.of(Subject.of(SHOP.kind(), SHOP.id()), "timed out")))
        .isEmpty();
    assertThat(read(4, DOWN)).containsExactly(DOWN.begunAt(Instant.ofEpochSecond(1)));
  }

  @Test
  void oneThatReturnsIsNew() {
    assertThat(events(1, DOWN)).hasSize(1);
    assertThat(events(2)).containsExactly("problem service_down ended: shop (192.0.2.10:80/tcp)");
    assertThat(read(3, DOWN)).containsExactly(DOWN.begunAt(Instant.ofEpochSecond(3)));
  }

  @Test
  void aSlowReaderChangesNoAge() {
    List<Problem> first = read(1, DOWN);
    assertThat(events(2)).isEmpty();
    assertThat(read(3)).isEmpty();
    assertThat(read(4, DOWN)).isEqualTo(first);
  }

  @Test
  void anOutageDoesNotEndTheProblemThatItGrewFrom() {
    assertThat(events(1, ProblemCode.SERVERS_DOWN.of(SHOP, "1 of 2"))).hasSize(1);
    assertThat(events(2, DOWN)).containsExactly("problem service_down began (critical): refused");
    assertThat(events(3, DOWN)).isEmpty();
    assertThat(events(4)).hasSize(2).allMatch(text -> text.contains(" ended"));
  }

  @Test
  void aProblemThatAnotherStandsForHasNotEnded() {
    Problem peer =
        ProblemCode.PEER_DOWN.of(Subject.of(Subject.Kind.PEER, "10.2.0.11"), "s1 is down");
    Problem site =
        ProblemCode.PEER_DOWN.of(Subject.of(Subject.Kind.SITE, "south"), "south is dark");
    assertThat(events(1, peer)).hasSize(1);
    history.hide(Set.of(peer.key()));
    assertThat(events(2, site)).containsExactly("problem peer_down began (warning): south is dark");
    history.hide(Set.of());
    assertThat(events(3)).hasSize(2).allMatch(line -> line.contains("peer_down ended"));
  }

  /** Returns each pair "A by B" in which A disappears as B begins, and yet does not end. */
  private static List<String> hiddenPairs(Subject subjectOfCause) {
    List<String> pairs = new ArrayList<>();
    for (ProblemCode code : ProblemCode.values()) {
      for (ProblemCode cause : ProblemCode.values()) {
        var fresh = new ProblemHistory();
        var _ = fresh.advance(List.of(code.of(SHOP, "")));
        List<JournalEvent> events = fresh.advance(List.of(cause.of(subjectOfCause, "")));
        if (code != cause
            && events.stream().noneMatch(JournalEvent.ProblemEnded.class::isInstance)) {
          pairs.add(code.wireName() + " by " + cause.wireName());
        }
      }
    }
    return pairs;
  }

  @Test
  void onlyTheseProblemsAreHiddenByAnotherOfTheSameSubject() {
    assertThat(hiddenPairs(SHOP))
        .containsExactlyInAnyOrder(
            "servers_down by service_down",
            "servers_down by service_below_quorum",
            "servers_down by service_fails_open",
            "service_fails_open by service_down",
            "service_fails_open by service_below_quorum",
            "service_below_quorum by service_down",
            "backup_unfit by peer_down",
            "backup_unfit by peer_not_in_sync",
            "peer_services_differ by peer_down",
            "peer_services_differ by peer_not_in_sync",
            "peer_tables_differ by peer_down",
            "peer_tables_differ by peer_not_in_sync",
            "sync_lagging by peer_down",
            "sync_lagging by peer_not_in_sync",
            "sync_no_room by peer_down",
            "sync_no_room by peer_not_in_sync",
            "changes_not_shared by peer_down",
            "changes_not_shared by peer_not_in_sync",
            "peer_not_in_sync by peer_down",
            "router_session_down by router_unreachable",
            "route_not_exported by router_unreachable",
            "source_ignored by source_failed");
  }

  @Test
  void onlyAnUnreachableRoutingDaemonHidesProblemsOfOtherSubjects() {
    assertThat(hiddenPairs(Subject.DIRECTOR))
        .containsExactlyInAnyOrder(
            "router_session_down by router_unreachable",
            "route_not_exported by router_unreachable");
  }

  @Test
  void aHiddenProblemStillHidesItsEffects() {
    Subject peer = Subject.of(Subject.Kind.PEER, "10.2.0.11");
    assertThat(events(1, ProblemCode.SYNC_LAGGING.of(peer, "late"))).hasSize(1);
    history.hide(Set.of(ProblemCode.PEER_DOWN.of(peer, "").key()));
    assertThat(events(2)).isEmpty();
  }

  @Test
  void ofTwoEquallySevereFindingsOfOneProblemTheFirstIsListed() {
    assertThat(read(1, DOWN, ProblemCode.SERVICE_DOWN.of(SHOP, "timed out")))
        .containsExactly(DOWN.begunAt(Instant.ofEpochSecond(1)));
  }
}
