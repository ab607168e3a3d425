package dev.sluice.report.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.report.log.JournalLogFormatter;
import java.time.Instant;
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
}
