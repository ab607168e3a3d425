package dev.sluice.daemon.journal;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.report.log.JournalLogFormatter;

/**
 * Writes each event of the {@link JournalEventBus} to the daemon's log, in the text that {@link
 * JournalLogFormatter} gives it. An event that only repeats another log line is written at debug
 * level. This reader runs on the journal's thread.
 */
public final class JournalLogger implements JournalEventBus.Reader {
  private static final System.Logger LOG = System.getLogger("dev.sluice");

  /** Creates a logger, which writes nothing until it receives an event. */
  public JournalLogger() {}

  @Override
  public void read(JournalEvent event) {
    for (JournalLogFormatter.LogMessage sentence : JournalLogFormatter.of(event)) {
      LOG.log(isRedundant(event) ? System.Logger.Level.DEBUG : sentence.level(), sentence.text());
    }
  }

  /** Returns whether an event only repeats a change that has a log line of its own. */
  static boolean isRedundant(JournalEvent event) {
    return switch (event) {
      case JournalEvent.PlaneChanged e -> e.added() == 0 && e.removed() == 0;
      case JournalEvent.ProblemBegan e -> isLoggedElsewhere(e.problem());
      case JournalEvent.ProblemChanged e -> isLoggedElsewhere(e.problem());
      case JournalEvent.ProblemEnded e -> isLoggedElsewhere(e.problem());
      default -> false;
    };
  }

  /**
   * Returns whether another event already logs the cause of a problem. That is so for all problems
   * but one. If a firewall drops VRRP, and only the copies of the adverts that directors also send
   * over UDP arrive, VRRP has no event, so the problem itself is logged.
   */
  private static boolean isLoggedElsewhere(Problem problem) {
    return !problem.is(ProblemCode.ADVERTS_FILTERED);
  }
}
