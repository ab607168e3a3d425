package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane.TableUse;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports a problem when the data plane's connection table is full and evicts entries, and logs
 * when the table has free capacity again. {@link ServiceDiagnostics} passes it the table's usage
 * once a second, on the core thread.
 */
public final class ConnectionTableWatch {
  private final Consumer<JournalEvent> journal;

  /** The table's usage when it last evicted entries, or null if the table has free capacity. */
  private @Nullable TableUse full;

  private boolean evicts;

  public ConnectionTableWatch(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /** Checks the table; called once a second. */
  void onSample(@Nullable TableUse use) {
    evicts = use != null && use.full();
    if (use != null && use.full()) {
      if (full == null) {
        journal.accept(new JournalEvent.TableFull(diagnosis(use).sentence(), false));
      }
      full = use;
    } else if (full != null && (use == null || hasFreeCapacity(use, full))) {
      full = null;
      journal.accept(new JournalEvent.TableFull("the connection table has room again", true));
    }
  }

  /**
   * Returns whether the table has grown, or is less than three quarters full. The end of evictions
   * is not enough, because evictions also stop when new clients merely pause.
   */
  private static boolean hasFreeCapacity(TableUse now, TableUse full) {
    return now.capacity() > full.capacity() || 4 * now.entries() < 3 * now.capacity();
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
    var table = new ConnectionTable(use.entries(), use.capacity(), true);
    return new Diagnosis(table.fact(), table.remedy());
  }
}
