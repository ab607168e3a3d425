package dev.sluice.director.cluster;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In each test lb2 has missed the second rollout, which lb1 has. */
class ConfigRevisionTrackerTest {
  private static final Member LB1 = new Member("lb1", "198.51.100.1");
  private static final Member LB2 = new Member("lb2", "198.51.100.2");
  private static final List<Member> BLOCK = List.of(LB1, LB2);
  private static final Revision FIRST = Revision.after(List.of(), 100);
  private static final Revision SECOND = Revision.after(List.of(FIRST), 200);

  private final TestPair pair = new TestPair("", "");

  private static DirectorInput text(Member self, long text, long written) {
    return new DirectorInput.FilesInstalled(new Revision.Text(text, text, written), self, BLOCK);
  }

  @BeforeEach
  void leaveOneOut() {
    pair.a.give(text(LB1, 2, 201), new DirectorInput.RolledOut(SECOND));
    pair.b.give(text(LB2, 1, 101), new DirectorInput.RolledOut(FIRST));
  }

  private static List<Problem> outdated(TestDirector director) {
    return director.view().problems().stream()
        .filter(problem -> problem.is(ProblemCode.CONFIG_OUTDATED))
        .toList();
  }

  @Test
  void itSaysSoAfterAWhileUntilItHasTheSameText() {
    pair.pass(3_000);
    assertThat(outdated(pair.b)).as("a rollout may be on its way").isEmpty();
    pair.pass(4_000);
    var problem = raised(ProblemCode.CONFIG_OUTDATED, () -> outdated(pair.b));
    assertThat(problem.problem().sentence()).contains("revision 2,", "'sluice apply --from lb1'");
    assertThat(outdated(pair.a)).isEmpty();

    pair.b.give(text(LB2, 2, 300));
    problem.assertEnded();
    pair.b.give(text(LB2, 3, 400));
    pair.pass(7_000);
    assertThat(outdated(pair.b)).as("a later edit does not set it back").isEmpty();
    assertThat(pair.b.view().revisions().own().number()).isEqualTo(2);
  }

  @Test
  void itRemembersASilentPeerUntilItsOwnFileChanges() {
    pair.pass(1_000);
    KnownRevisions stored = pair.b.last(DirectorEffect.StoreRevisions.class).known();
    var rebooted = new TestDirector();
    rebooted.give(new DirectorInput.RevisionsRestored(stored), text(LB2, 1, 101));
    rebooted.configure(Blocks.SYNC).pass(7_000);
    assertThat(outdated(rebooted)).hasSize(1);

    rebooted.give(text(LB2, 3, 300));
    assertThat(outdated(rebooted)).isEmpty();
  }

  @Test
  void aPeerThatLosesItsStateStaysAhead() {
    pair.pass(1_000);
    pair.a.give(new DirectorInput.RevisionsRestored(KnownRevisions.NONE), text(LB1, 2, 201));
    pair.pass(7_000);

    assertThat(outdated(pair.b)).hasSize(1);
    assertThat(outdated(pair.a)).isEmpty();
  }

  @Test
  void aPeerWithoutRevisionsIsNotAhead() {
    pair.pass(7_000);
    pair.a.give(new DirectorInput.FilesInstalled(Revision.NONE.text(), null, List.of()));
    pair.pass(200);

    assertThat(outdated(pair.b)).isEmpty();
  }

  @Test
  void aPeerOfAnotherBlockIsNotAhead() {
    var namesake = new Member("lb1", "203.0.113.1");
    pair.a.give(
        new DirectorInput.FilesInstalled(
            new Revision.Text(2, 2, 201), namesake, List.of(namesake)));
    pair.pass(7_000);

    assertThat(outdated(pair.b)).isEmpty();
    assertThat(pair.b.view().revisions().own().number()).isEqualTo(1);
  }

  @Test
  void afterRolloutsOnBothSidesOfASplitBothSaySo() {
    pair.b.give(
        text(LB2, 3, 301), new DirectorInput.RolledOut(Revision.after(List.of(FIRST), 300)));
    pair.pass(7_000);

    for (TestDirector director : List.of(pair.a, pair.b)) {
      assertThat(outdated(director).getFirst().summary()).contains("each have a change");
    }
  }
}
