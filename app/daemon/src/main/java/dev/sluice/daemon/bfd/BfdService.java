package dev.sluice.daemon.bfd;

import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.driver.BfdDriver;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.SyscallException;
import dev.sluice.report.log.BfdLogText;
import dev.sluice.report.source.BfdSource;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The BFD driver, started with the first configuration that needs a session, and the state of its
 * sessions as VRRP and the checkers get it.
 *
 * <p>As with keepalived a session that never came up is down, and one that the peer's administrator
 * takes down stays up for them: that is no failure (RFC 5882 3.2). Unlike there, a session that was
 * already down then no longer counts (RFC 5882 4.1): a daemon that starts meanwhile must not be
 * worse off.
 *
 * <p>{@link #configure}, {@link #run} and {@link #close} come from one thread at a time; the rest
 * from any.
 */
public final class BfdService implements BfdSource, AutoCloseable {
  private static final long APPLY_SECONDS = 5;

  private final Consumer<JournalEvent> journal;
  private final SessionListener follower;
  private final Routers routers;
  private final SessionStandings standings;
  private volatile Configuration running = EmptyConfiguration.get();
  private boolean reconfigured;
  private volatile @Nullable BfdDriver driver;

  /** Depends on the sessions. Called on the BFD thread: must not block. */
  @FunctionalInterface
  public interface SessionListener {
    /**
     * A session came up or failed, or is new.
     *
     * @param up null: it cannot run, for no fault of the path
     * @param evidence the reason, in words
     */
    void session(String name, @Nullable Boolean up, String evidence);
  }

  /** VRRP's instances. Called on the BFD thread, before all others: must not block. */
  @FunctionalInterface
  public interface Routers {
    /**
     * A session has timed out.
     *
     * @param silence time since the neighbour's last packet
     * @param atNanos when it timed out, on the scale of {@link System#nanoTime}
     */
    void neighbourLost(String session, InetAddress neighbour, Duration silence, long atNanos);
  }

  /** Creates the service; nothing runs until {@link #run}. */
  public BfdService(
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      SessionListener follower,
      Routers routers) {
    this.journal = journal;
    this.follower = follower;
    this.routers = routers;
    this.standings = new SessionStandings(timers, follower, this::states);
  }

  /** Takes the configuration that the next sessions are of. */
  public void configure(Configuration configuration) {
    running = configuration;
    reconfigured = true;
  }

  /**
   * Applies all sessions; one between the same ends goes on. After {@link #configure} it returns
   * when the follower knows the state of each.
   */
  public void run(BfdDesired desired) {
    BfdDriver to = driver;
    if (reconfigured) {
      reconfigured = false;
      applyAndReport(desired);
    } else if (to != null) {
      var _ = to.apply(desired);
    }
  }

  private void applyAndReport(BfdDesired desired) {
    List<BfdInstance> wanted = running.trackers().bfdInstances();
    BfdDriver to = driver;
    if (to == null) {
      if (desired.sessions().isEmpty() && desired.callers().devices().isEmpty()) {
        return;
      }
      try {
        to = BfdDriver.start(this::heard);
      } catch (SyscallException e) {
        journal.accept(
            new JournalEvent.Bfd(
                new BfdEvent.Warning(
                    "no session runs; VRRP and checks continue without BFD: "
                        + e.getMessage()
                        + "; fix that and reload")));
        wanted.forEach(instance -> follower.session(instance.name(), null, "BFD does not run"));
        return;
      }
      driver = to;
    }
    Set<String> names = wanted.stream().map(BfdInstance::name).collect(Collectors.toSet());
    CompletableFuture<Void> applied = to.apply(desired);
    CompletableFuture<Void> heard = new CompletableFuture<>();
    to.states(states -> {
      standings.configured(names, states);
      heard.complete(null);
    });
    try {
      applied.get(APPLY_SECONDS, TimeUnit.SECONDS);
      heard.get(APPLY_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      journal.accept(
          new JournalEvent.Bfd(
              new BfdEvent.Warning("not all configured sessions were applied: " + reason(e))));
    }
  }

  private static String reason(Exception e) {
    Throwable cause = e.getCause();
    return cause == null
        ? "the BFD thread did not answer within " + APPLY_SECONDS + " s"
        : String.valueOf(cause.getMessage());
  }

  private void heard(BfdEvent event) {
    if (event instanceof BfdEvent.TimedOut e) {
      routers.neighbourLost(e.party().name(), e.party().peer(), e.silence(), e.atNanos());
    }
    standings.heard(event);
    journal.accept(new JournalEvent.Bfd(event));
  }

  private void states(Consumer<BfdSnapshot> to) {
    BfdDriver of = driver;
    if (of != null) {
      of.states(to);
    }
  }

  @Override
  public BfdSnapshot snapshot() {
    BfdDriver of = driver;
    return of == null ? BfdSnapshot.empty() : of.snapshot();
  }

  @Override
  public Map<String, String> withoutFailover(BfdSnapshot states) {
    String holder = states.heldPorts().get(PORT);
    return holder == null
        ? Map.of()
        : running.vrrpInstances().stream()
            .filter(instance -> instance.timing().fastFailover())
            .collect(Collectors.toMap(VrrpInstance::name, _ -> BfdLogText.held(PORT, holder)));
  }

  /** Sends AdminDown to the peers, and ends the thread. */
  @Override
  public void close() {
    BfdDriver of = driver;
    if (of != null) {
      of.close();
    }
  }
}
