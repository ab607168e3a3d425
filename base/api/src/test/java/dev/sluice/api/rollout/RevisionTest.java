package dev.sluice.api.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.sluice.api.ApiJson;
import java.util.List;
import org.junit.jupiter.api.Test;

class RevisionTest {
  private static final Revision OLD = rollOut(Revision.NONE, 1, 100);
  private static final Revision NEW = rollOut(OLD, 2, 200);

  private static Revision edit(Revision of, long text, long millis) {
    return of.with(new Revision.Text(text, text, millis));
  }

  private static Revision rollOut(Revision of, long text, long millis) {
    return edit(of, text, millis + 1).rolledOutAs(Revision.after(List.of(of), millis));
  }

  @Test
  void onlyTheOlderOneLacksAChangeWhateverTheClockSaid() {
    for (Revision newer : List.of(NEW, rollOut(OLD, 2, 5))) {
      assertThat(OLD.lacks(newer)).isTrue();
      assertThat(newer.lacks(OLD)).isFalse();
    }
  }

  @Test
  void aRollbackIsNewerThanWhatItUndoes() {
    Revision back = rollOut(NEW, 1, 300);

    assertThat(NEW.lacks(back)).isTrue();
    assertThat(OLD.lacks(back)).as("it has that text").isFalse();
    assertThat(OLD.caughtUpWith(back).lacks(NEW)).isFalse();
  }

  @Test
  void bothSidesOfASplitLackSomethingUntilOneRolloutReplacesThem() {
    Revision other = rollOut(rollOut(OLD, 3, 150), 4, 250);
    Revision merged = edit(NEW, 5, 301).rolledOutAs(Revision.after(List.of(NEW, other), 300));

    assertThat(List.of(NEW.lacks(other), other.lacks(NEW), other.lacks(merged))).containsOnly(true);
    assertThat(merged.lacks(other)).isFalse();
  }

  @Test
  void aLongAbsenceIsNoSplit() {
    Revision last = OLD;
    for (int i = 2; i < 40; i++) {
      last = rollOut(last, i, 100L * i);
    }

    assertThat(OLD.lacks(last)).isTrue();
    assertThat(last.lacks(OLD)).isFalse();
    assertThat(last.number()).isEqualTo(39);
  }

  @Test
  void anEditCatchesUpIfItHasTheSameWordsOrBothWereEdited() {
    assertThat(edit(OLD, 3, 300).lacks(NEW)).as("another edit of the old file").isTrue();
    assertThat(OLD.lacks(edit(NEW, 4, 300))).isTrue();
    assertThat(edit(OLD, 3, 150).lacks(edit(NEW, 4, 300))).as("before the rollout").isTrue();

    assertThat(OLD.with(new Revision.Text(3, 2, 300)).lacks(NEW)).isFalse();
    assertThat(edit(OLD, 3, 300).lacks(edit(NEW, 4, 301))).isFalse();
  }

  @Test
  void withoutAStoredRevisionTheAgeOfTheFileDecides() {
    assertThat(edit(Revision.NONE, 1, 101).lacks(NEW)).isTrue();
    assertThat(edit(Revision.NONE, 2, 201).lacks(OLD)).isFalse();
  }

  @Test
  void itSurvivesTheWireAndTheDisk() {
    Revision any = edit(NEW, Long.MIN_VALUE + 1, 300);
    var known =
        new KnownRevisions(
            any, List.of(new KnownRevisions.OfDirector(new Member("a", "::1"), OLD)), OLD);

    assertThat(NEW.line()).isEqualTo("2 2 2 c9 0 c8 64");
    assertThat(Revision.parse(any.line())).isEqualTo(any);
    assertThat(ApiJson.from(KnownRevisions.class, ApiJson.toJson(known))).isEqualTo(known);
    assertThatIllegalArgumentException().isThrownBy(() -> Revision.parse("1 2"));
  }
}
