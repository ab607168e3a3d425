package dev.sluice.hooks.notify;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.hooks.script.ScriptRunner;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notifies scripts, pipes and mail recipients of the journal's events. Its own events, such as
 * failed scripts and pipes without a reader, go into the journal, too.
 */
public final class Notifier implements Consumer<JournalEvent>, AutoCloseable {
  private final NotifyScriptRunner scripts;
  private final Fifos fifos;
  private final Mailer mailer;
  private volatile NotificationRules notices = new NotificationRules(EmptyConfiguration.get());

  /** Provides all present states; asked from any thread. */
  public interface States {
    /**
     * Appends {@link JournalEvent.VrrpStands} to the journal, which keeps it in order with all
     * other events.
     *
     * @param pipe the pipe that asks
     * @param missing only objects that the pipe had no line about
     */
    void vrrp(String pipe, boolean missing);

    /** Appends {@link JournalEvent.ServicesStand} to the journal. */
    void services(String pipe);
  }

  /**
   * Creates it without a configuration.
   *
   * @param standing a folder for the process numbers of running scripts
   */
  public Notifier(
      ScriptRunner runner,
      Path standing,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      States states) {
    this.scripts = new NotifyScriptRunner(runner, new RunningScripts(standing), journal);
    this.fifos =
        new Fifos(
            runner,
            timers,
            journal,
            (pipe, vrrp, lvs, first) -> {
              if (vrrp) {
                states.vrrp(pipe, first);
              }
              if (lvs && !first) {
                states.services(pipe);
              }
            });
    this.mailer = new Mailer(new SmtpTransport(), journal);
  }

  /**
   * Applies a configuration.
   *
   * @param scriptUser the owner of pipes that name none; null: our user
   */
  public void configuration(Configuration next, @Nullable ScriptUser scriptUser) {
    fifos.apply(next.global().fifos(), scriptUser);
    scripts.limit(next.global().scripts().notifyTimeout());
    mailer.account(MailAccount.of(next.global()).orElse(null));
    notices = notices.next(next);
  }

  @Override
  public void accept(JournalEvent event) {
    if (event instanceof JournalEvent.VrrpStands(var pipe, var missing, var states)) {
      fifos.tell(pipe, NotificationRules.states(states), missing);
    } else if (event instanceof JournalEvent.ServicesStand(var pipe, var states)) {
      fifos.tell(pipe, notices.services(states), false);
    } else if (event instanceof JournalEvent.Stopping) {
      scripts.stopping();
    }
    for (Notification notice : notices.of(event)) {
      scripts.run(notice.object(), notice.calls());
      if (!notice.line().isEmpty()) {
        fifos.write(notice);
      }
      if (notice.alert() != null) {
        mailer.send(notice.alert());
      }
    }
  }

  /** Notify scripts that have not ended for a while; from any thread. */
  public List<LongRunningScript> longRuns() {
    return scripts.longRuns();
  }

  /**
   * Waits for the scripts of the stop, at most this long, and ends those from before it. Scripts
   * that still run then outlive the daemon.
   */
  public void endScripts(long timeoutMillis) {
    scripts.end(timeoutMillis);
  }

  /** Closes the pipes, and gives pending mails a moment. */
  @Override
  public void close() {
    close(Mailer.GOODBYE_MILLIS);
  }

  /** Closes the pipes, and gives pending mails this long at most. */
  public void close(long patienceMillis) {
    fifos.close();
    mailer.close(Math.min(patienceMillis, Mailer.GOODBYE_MILLIS));
  }
}
