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
 * Delivers state changes to keepalived's three kinds of hooks: notify scripts, notify pipes and
 * email. {@link NotificationRules} decides what each event triggers. The notifier reports its own
 * events, such as a failed script or a pipe without a reader, back to the journal.
 *
 * <p>The daemon registers the notifier as a reader of its journal, so {@link #accept} runs on the
 * journal's thread. It does not wait for scripts, pipes or mail servers.
 */
public final class Notifier implements Consumer<JournalEvent>, AutoCloseable {
  private final NotifyScriptRunner scripts;
  private final NotifyFifos fifos;
  private final Mailer mailer;
  private volatile NotificationRules rules = new NotificationRules(EmptyConfiguration.get());

  /**
   * Supplies the current state of all objects for a new reader of a pipe. Any thread may call it.
   */
  public interface StateProvider {
    /**
     * Requests the states of all VRRP instances and sync groups. They arrive as a {@link
     * JournalEvent.VrrpStands} event, so that the journal keeps them in order with all other
     * events.
     *
     * @param pipe the path of the pipe that needs the states
     * @param onlyMissing whether to skip objects about which the pipe has already had a line
     */
    void vrrp(String pipe, boolean onlyMissing);

    /**
     * Requests the states of all services and real servers. They arrive as a {@link
     * JournalEvent.ServicesStand} event.
     */
    void services(String pipe);
  }

  /**
   * Creates a notifier that does nothing until it is configured.
   *
   * @param pidFolder the directory in which the PIDs of running scripts are recorded
   */
  public Notifier(
      ScriptRunner runner,
      Path pidFolder,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      StateProvider states) {
    this.scripts = new NotifyScriptRunner(runner, new NotifyScriptRegistry(pidFolder), journal);
    this.fifos =
        new NotifyFifos(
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
   * @param scriptUser the owner of pipes for which the configuration names none, or null for the
   *     daemon's user
   */
  public void configure(Configuration next, @Nullable ScriptUser scriptUser) {
    fifos.apply(next.global().fifos(), scriptUser);
    scripts.timeout(next.global().scripts().notifyTimeout());
    mailer.account(MailAlertSettings.of(next.global()).orElse(null));
    rules = rules.afterReload(next);
  }

  @Override
  public void accept(JournalEvent event) {
    if (event instanceof JournalEvent.VrrpStands(var pipe, var onlyMissing, var states)) {
      fifos.writeStates(pipe, NotificationRules.states(states), onlyMissing);
    } else if (event instanceof JournalEvent.ServicesStand(var pipe, var states)) {
      fifos.writeStates(pipe, rules.services(states), false);
    } else if (event instanceof JournalEvent.Stopping) {
      scripts.stopping();
    }
    for (Notification notice : rules.of(event)) {
      scripts.run(notice.object(), notice.calls());
      if (!notice.line().isEmpty()) {
        fifos.write(notice);
      }
      if (notice.alert() != null) {
        mailer.send(notice.alert());
      }
    }
  }

  /** Returns the notify scripts that have been running for a long time. Any thread may call it. */
  public List<LongRunningScript> longRuns() {
    return scripts.longRuns();
  }

  /**
   * Waits at most the given time for the scripts that the shutdown has triggered, and terminates
   * scripts that were started before the shutdown. Scripts that are still running afterward outlive
   * the daemon.
   */
  public void endScripts(long timeoutMillis) {
    scripts.end(timeoutMillis);
  }

  /** Closes the pipes, and waits briefly for queued emails. */
  @Override
  public void close() {
    close(Mailer.SHUTDOWN_TIMEOUT_MILLIS);
  }

  /** Closes the pipes, and waits at most the given time for queued emails. */
  public void close(long timeoutMillis) {
    fifos.close();
    mailer.close(Math.min(timeoutMillis, Mailer.SHUTDOWN_TIMEOUT_MILLIS));
  }
}
