package dev.sluice.daemon.bfd;

import dev.sluice.bfd.BfdDesiredState;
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
import dev.sluice.report.source.BfdStateSource;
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
 * Runs the BFD driver, and reports the state of its sessions to VRRP and to the health checks. BFD
 * (RFC 5880) detects within a fraction of a second that a neighbor has become unreachable. The
 * driver starts with the first configuration that needs a session.
 *
 * <p>As in keepalived, a session that never came up is reported as down. A session that is up when
 * the peer's administrator disables it (AdminDown) is still reported as up, because that is not a
 * failure (RFC 5882 3.2). Unlike in keepalived, a session that is already down at that moment is
 * ignored from then on (RFC 5882 4.1), so that a daemon that starts while the session is disabled
 * is not worse off. {@link BfdSessionStateTracker} implements these rules.
 *
 * <p>{@link #configure}, {@link #apply}, {@link #tick} and {@link #close} must be called by one
 * thread at a time: the core thread, and the main thread when the daemon stops. Any thread may call
 * the other methods.
 */
public final class BfdService implements BfdStateSource, AutoCloseable {
  private static final long APPLY_TIMEOUT_SECONDS = 5;

  /** A neighbor that never confirms a pause must not prevent it. */
  private static final long CONFIRMATION_TIMEOUT_SECONDS = 1;

  private final Consumer<JournalEvent> journal;
  private final SessionListener listener;
  private final NeighborLossListener neighborLossListener;
  private final BfdSessionStateTracker stateTracker;
  private volatile Configuration activeConfiguration = EmptyConfiguration.get();
  private boolean reconfigured;
  private volatile boolean closed;
  private volatile @Nullable BfdDriver driver;

  /** The sessions that wait for a driver that could not be started, or null. */
  private @Nullable BfdDesiredState unstarted;

  private volatile @Nullable String failure;

  /**
   * Receives the state of each configured session. It is called on the BFD thread, and must not
   * block.
   */
  @FunctionalInterface
  public interface SessionListener {
    /**
     * Reports that a session is new, has come up or has failed.
     *
     * @param up whether the session is up, or null if the session must be ignored because it cannot
     *     run for a reason other than a fault of the path
     * @param evidence the reason for the state, as a message for the operator
     */
    void onSessionState(String name, @Nullable Boolean up, String evidence);
  }

  /**
   * Lets VRRP take over at once when a neighbor stops sending BFD packets. It is called on the BFD
   * thread before all other listeners, and must not block.
   */
  @FunctionalInterface
  public interface NeighborLossListener {
    /**
     * Reports that a session has timed out.
     *
     * @param silence the time since the neighbor's last packet
     * @param atNanos the time of the timeout, on the scale of {@link System#nanoTime}
     */
    void onNeighborLost(String session, InetAddress neighbor, Duration silence, long atNanos);
  }

  /** Creates the service. The driver does not start until {@link #apply} is called. */
  public BfdService(
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      SessionListener listener,
      NeighborLossListener neighborLossListener) {
    this.journal = journal;
    this.listener = listener;
    this.neighborLossListener = neighborLossListener;
    this.stateTracker = new BfdSessionStateTracker(timers, listener, this::requestSnapshot);
  }

  /** Sets the configuration to which the sessions of the next call of {@link #apply} belong. */
  public void configure(Configuration configuration) {
    activeConfiguration = configuration;
    reconfigured = true;
  }

  /**
   * Makes the driver run exactly these sessions. A running session between the same endpoints
   * continues undisturbed. The first call after {@link #configure} waits until the listener has
   * received the state of each session.
   */
  public void apply(BfdDesiredState desired) {
    BfdDriver current = driver;
    if (reconfigured || unstarted != null) {
      reconfigured = false;
      applyAndReport(desired);
    } else if (current != null) {
      var _ = current.apply(desired);
    }
  }

  /** Starts the driver if an earlier attempt has failed. Called once a second. */
  public void tick() {
    if (unstarted != null && !closed) {
      applyAndReport(unstarted);
    }
  }

  /**
   * Runs a task that may pause the whole daemon for up to {@code pause}. The neighbors are first
   * asked to tolerate that, so that no session fails. Only one such task may run at a time.
   */
  public void runPausing(Duration pause, Runnable task) {
    BfdDriver current = driver;
    if (current == null) {
      task.run();
      return;
    }
    try {
      current
          .announcePause(pause)
          .completeOnTimeout(null, CONFIRMATION_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .join();
      task.run();
    } finally {
      var _ = current.announcePause(Duration.ZERO);
    }
  }

  /** Returns why the last configuration could not be applied, or null if it was applied. */
  public @Nullable String failure() {
    return failure;
  }

  private void applyAndReport(BfdDesiredState desired) {
    boolean retry = unstarted != null;
    unstarted = null;
    failure = null;
    List<BfdInstance> instances = activeConfiguration.trackers().bfdInstances();
    BfdDriver current = driver;
    if (current == null) {
      if (desired.sessions().isEmpty() && desired.callers().devices().isEmpty()) {
        return;
      }
      try {
        current = BfdDriver.start(this::onEvent);
      } catch (SyscallException e) {
        unstarted = desired;
        failure = "BFD could not be started: " + e.getMessage();
        if (retry) {
          return;
        }
        journal.accept(
            new JournalEvent.Bfd(
                new BfdEvent.Warning(
                    "no session runs; VRRP and checks continue without BFD: "
                        + e.getMessage()
                        + "; it is retried every second")));
        instances.forEach(
            instance -> listener.onSessionState(instance.name(), null, "BFD does not run"));
        return;
      }
      driver = current;
    }
    Set<String> names = instances.stream().map(BfdInstance::name).collect(Collectors.toSet());
    CompletableFuture<Void> applied = current.apply(desired);
    CompletableFuture<Void> reported = new CompletableFuture<>();
    current.requestSnapshot(snapshot -> {
      stateTracker.onConfigured(names, snapshot);
      reported.complete(null);
    });
    try {
      applied.get(APPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      reported.get(APPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      failure = "BFD could not apply the configuration: " + reason(e);
      journal.accept(
          new JournalEvent.Bfd(
              new BfdEvent.Warning("not all configured sessions were applied: " + reason(e))));
    }
  }

  private static String reason(Exception e) {
    Throwable cause = e.getCause();
    return cause == null
        ? "the BFD thread did not answer within " + APPLY_TIMEOUT_SECONDS + " s"
        : String.valueOf(cause.getMessage());
  }

  private void onEvent(BfdEvent event) {
    if (event instanceof BfdEvent.TimedOut e) {
      neighborLossListener.onNeighborLost(
          e.party().name(), e.party().peer(), e.silence(), e.atNanos());
    }
    stateTracker.onEvent(event);
    journal.accept(new JournalEvent.Bfd(event));
  }

  private void requestSnapshot(Consumer<BfdSnapshot> consumer) {
    BfdDriver current = driver;
    if (current != null) {
      current.requestSnapshot(consumer);
    }
  }

  @Override
  public BfdSnapshot snapshot() {
    BfdDriver current = driver;
    return current == null ? BfdSnapshot.empty() : current.snapshot();
  }

  /**
   * Returns the VRRP instances whose {@code fast_failover} does not work because another program
   * has bound the BFD port, each with an explanation.
   */
  @Override
  public Map<String, String> withoutFailover(BfdSnapshot snapshot) {
    String holder = snapshot.heldPorts().get(PORT);
    return holder == null
        ? Map.of()
        : activeConfiguration.vrrpInstances().stream()
            .filter(instance -> instance.timing().fastFailover())
            .collect(
                Collectors.toMap(
                    VrrpInstance::name, _ -> BfdLogText.portInUseMessage(PORT, holder)));
  }

  /** Sends AdminDown to the peers, and stops the BFD thread. */
  @Override
  public void close() {
    closed = true;
    BfdDriver current = driver;
    if (current != null) {
      current.close();
    }
  }
}
