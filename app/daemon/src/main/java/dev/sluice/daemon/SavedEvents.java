package dev.sluice.daemon;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.event.Event;
import dev.sluice.daemon.journal.EventHistory;
import java.util.List;

/** Gives a command the events of a daemon that does not respond. */
public final class SavedEvents {
  private SavedEvents() {}

  /** Reads the events in the state directory, oldest first. Skips files that cannot be read. */
  public static List<Event> read(RuntimeDir runtime) {
    return EventHistory.readFiles(runtime.events());
  }
}
