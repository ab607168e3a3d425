package dev.sluice.diagnose.watch;

import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.lvs.Plane.TableUse;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reports when the plane's connection table is full, and when that is over. */
public final class TableWatch {
  private final Consumer<JournalEvent> journal;
  private boolean full;

  public TableWatch(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /** Checks the table; called once a second. */
  void look(@Nullable TableUse use) {
    String warning = warning(use);
    if (full != (warning != null)) {
      full = !full;
      journal.accept(
          new JournalEvent.TableFull(
              warning == null ? "the connection table has room again" : warning, !full));
    }
  }

  /** The consequence of a full table for clients, and the remedy; null: it is not full. */
  public static @Nullable String warning(@Nullable TableUse use) {
    if (use == null || !use.full()) {
      return null;
    }
    var table = new ConnectionTable(use.entries(), use.places(), true);
    return table.fact() + "; remedy: " + table.remedy();
  }
}
