package dev.sluice.daemon.journal;

import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.SentenceNames;
import dev.sluice.report.log.LogText;
import java.util.function.Supplier;

/** Writes the journal to the process's log. */
public final class LogReader implements Journal.Reader {
  private static final System.Logger LOG = System.getLogger("dev.sluice");

  private final Supplier<SentenceNames> names;

  /** Logs with the present names of services and servers. */
  public LogReader(Supplier<SentenceNames> names) {
    this.names = names;
  }

  @Override
  public void read(JournalEvent event) {
    for (LogText.Sentence sentence : LogText.of(event, names.get())) {
      LOG.log(isRoutine(event) ? System.Logger.Level.DEBUG : sentence.level(), sentence.text());
    }
  }

  /** Whether it only repeats that a server has changed, which has a line of its own. */
  static boolean isRoutine(JournalEvent event) {
    return event instanceof JournalEvent.PlaneChanged e && e.added() == 0 && e.removed() == 0;
  }
}
