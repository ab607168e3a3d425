package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.lvs.DataPlane.TableUse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionTableWatchTest {
  @Test
  void aFullTableIsReportedOnceWithItsRemedyAndThenResolved() {
    List<JournalEvent> reported = new ArrayList<>();
    var watch = new ConnectionTableWatch(reported::add);

    watch.onSample(new TableUse(130_000, 131_072, false));
    assertThat(reported).isEmpty();

    watch.onSample(new TableUse(131_000, 131_072, true));
    watch.onSample(new TableUse(131_001, 131_072, true));
    assertThat(reported)
        .singleElement()
        .isInstanceOfSatisfying(
            JournalEvent.TableFull.class,
            full -> {
              assertThat(full.over()).isFalse();
              assertThat(full.text())
                  .contains(
                      "131,000 of 131,072 entries used", "'connections 131072' into lvs_settings");
            });

    var life = ProblemLifecycle.raised(ProblemCode.TABLE_FULL, () -> watch.problems(() -> true));
    assertThat(life.problem().severity()).isEqualTo(Severity.CRITICAL);
    assertThat(watch.problems(() -> false))
        .extracting(Problem::severity)
        .containsExactly(Severity.WARNING);

    // New clients pause, and the table is as full as before.
    watch.onSample(new TableUse(130_900, 131_072, false));
    assertThat(watch.problems(() -> true))
        .extracting(Problem::severity)
        .containsExactly(Severity.WARNING);
    assertThat(reported).hasSize(1);

    watch.onSample(new TableUse(9, 131_072, false));
    life.assertEnded();
    watch.onSample(null);
    assertThat(reported)
        .hasSize(2)
        .last()
        .isInstanceOfSatisfying(
            JournalEvent.TableFull.class, end -> assertThat(end.over()).isTrue());
  }
}
