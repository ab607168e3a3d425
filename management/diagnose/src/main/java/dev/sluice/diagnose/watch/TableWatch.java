package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane.TableUse;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reports when the plane's connection table is full, and when that is over. */
public final class TableWatch {
  private final Consumer<JournalEvent> journal;

  /** The table when it last evicted entries; null: it has room. */
  private @Nullable TableUse full;

  private boolean evicts;

  public TableWatch(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /** Checks the table; called once a second. */
  void look(@Nullable TableUse use) {
    evicts = use != null && use.full();
    if (use != null && use.full()) {
      if (full == null) {
        journal.accept(new JournalEvent.TableFull(diagnosis(use).sentence(), false));
      }
      full = use;
    } else if (full != null && (use == null || hasRoom(use, full))) {
      full = null;
      journal.accept(new JournalEvent.TableFull("the connection table has room again", true));
    }
  }

  /** Evictions also stop when new clients merely pause. */
  private static boolean hasRoom(TableUse now, TableUse full) {
    return now.places() > full.places() || 4 * now.entries() < 3 * now.places();
  }

  List<Problem> problems(BooleanSupplier hasClients) {
    return full == null
        ? List.of()
        : List.of(
            ProblemCode.TABLE_FULL
                .of(Subject.DIRECTOR, diagnosis(full).prefixed("plane: "))
                .criticalIf(evicts && hasClients.getAsBoolean()));
  }

  private static Diagnosis diagnosis(TableUse use) {
    var table = new ConnectionTable(use.entries(), use.places(), true);
    return new Diagnosis(table.fact(), table.remedy());
  }
}
