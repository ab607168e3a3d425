package dev.sluice.daemon.journal;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.report.log.LogText;

/** Writes the journal to the process's log. */
public final class LogReader implements Journal.Reader {
  private static final System.Logger LOG = System.getLogger("dev.sluice");

  /** Writes nothing until it reads an event. */
  public LogReader() {}

  @Override
  public void read(JournalEvent event) {
    for (LogText.Sentence sentence : LogText.of(event)) {
      LOG.log(isRoutine(event) ? System.Logger.Level.DEBUG : sentence.level(), sentence.text());
    }
  }

  /** Whether it only repeats a change that has a line of its own. */
  static boolean isRoutine(JournalEvent event) {
    return switch (event) {
      case JournalEvent.PlaneChanged e -> e.added() == 0 && e.removed() == 0;
      case JournalEvent.ProblemBegan e -> hasOwnLine(e.problem());
      case JournalEvent.ProblemChanged e -> hasOwnLine(e.problem());
      case JournalEvent.ProblemEnded e -> hasOwnLine(e.problem());
      default -> false;
    };
  }

  /** VRRP has no event for adverts that arrive only as copies, so the problem itself is logged. */
  private static boolean hasOwnLine(Problem problem) {
    return !problem.is(ProblemCode.ADVERTS_FILTERED);
  }
}
