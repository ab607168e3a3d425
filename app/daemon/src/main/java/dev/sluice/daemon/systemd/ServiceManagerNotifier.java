package dev.sluice.daemon.systemd;

import dev.sluice.linux.socket.SystemdNotify;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the service manager (systemd) informed about the daemon, through sd_notify(3).
 *
 * <p>The notifier sends READY once it is known whether the data plane forwards, and the peers'
 * connections have arrived. After that it keeps the status text up to date, and pings the watchdog.
 * There is no ping while one of the daemon's loops is stuck, so the watchdog then restarts the
 * daemon.
 *
 * <p>Because all of this involves waiting, the notifier has a thread of its own. The main thread
 * starts it, and runs reloads through {@link #reload}. Without a service manager the notifier does
 * nothing.
 */
public final class ServiceManagerNotifier implements AutoCloseable {
  /** The number of watchdog pings within the watchdog's timeout. */
  private static final int PINGS_PER_WATCHDOG_TIMEOUT = 3;

  /** The interval at which the plane's state is checked for the status text. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /**
   * The daemon, as the notifier needs it. Each method may block, and may throw if the daemon stops
   * meanwhile.
   */
  public interface SupervisedDaemon {
    /** Waits until it is known whether the plane forwards. */
    void awaitPlane();

    /** Returns the reason why the plane does not forward, or null if it does. */
    @Nullable String planeNote();

    /**
     * Waits until the other directors' connections have arrived, or have timed out. Because READY
     * waits for this, directors can be restarted one after another without losing connections.
     */
    void awaitConnections();

    /** Returns whether all loops make progress. */
    boolean isAlive();
  }

  /**
   * The callbacks that send each kind of message to the service manager. {@code alive} pings the
   * watchdog.
   */
  record Manager(Consumer<String> status, Runnable ready, Runnable alive, Runnable reloading) {}

  private final @Nullable Manager manager;
  private final CountDownLatch ended = new CountDownLatch(1);

  /** Whether READY has been sent for the daemon's start. */
  private volatile boolean started;

  private ServiceManagerNotifier(@Nullable Manager manager) {
    this.manager = manager;
  }

  /**
   * Starts the notifier. Call this method once VRRP is listening.
   *
   * @param manager the service manager, or an empty value if there is none, in which case the
   *     notifier does nothing
   */
  public static ServiceManagerNotifier start(
      Optional<SystemdNotify> manager, SupervisedDaemon daemon) {
    Duration pingInterval = watchdogInterval(System.getenv(), ProcessHandle.current().pid());
    return manager
        .map(m ->
            start(
                new Manager(m::status, m::ready, m::pingWatchdog, m::reloading),
                daemon,
                pingInterval))
        .orElseGet(() -> new ServiceManagerNotifier(null));
  }

  /**
   * Starts the thread that notifies a service manager.
   *
   * @param pingInterval the interval between watchdog pings, or zero if there is no watchdog
   */
  static ServiceManagerNotifier start(
      Manager manager, SupervisedDaemon daemon, Duration pingInterval) {
    var notifier = new ServiceManagerNotifier(manager);
    Thread _ =
        ThreadSupervisor.start(
            "sluice-manager",
            notifier::hasEnded,
            () -> notifier.notifyLoop(manager, daemon, pingInterval));
    return notifier;
  }

  private void notifyLoop(Manager manager, SupervisedDaemon daemon, Duration pingInterval) {
    try {
      daemon.awaitPlane();
      String reported = status(daemon.planeNote());
      manager.status.accept(reported);
      if (!started) {
        daemon.awaitConnections();
        manager.ready.run();
        started = true;
      }
      long nextPingNanos = System.nanoTime();
      long waitNanos = 0;
      while (!ended.await(waitNanos, TimeUnit.NANOSECONDS)) {
        // A reload may have added the first service or removed the last one.
        String currentStatus = status(daemon.planeNote());
        if (!currentStatus.equals(reported)) {
          manager.status.accept(currentStatus);
          reported = currentStatus;
        }
        waitNanos = POLL_INTERVAL.toNanos();
        if (!pingInterval.isZero()) {
          if (System.nanoTime() - nextPingNanos >= 0) {
            boolean alive = daemon.isAlive();
            if (alive) {
              manager.alive.run();
            }
            nextPingNanos = System.nanoTime() + (alive ? pingInterval : POLL_INTERVAL).toNanos();
          }
          waitNanos = Math.min(waitNanos, Math.max(0, nextPingNanos - System.nanoTime()));
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      if (!hasEnded()) {
        throw e;
      }
    }
  }

  private boolean hasEnded() {
    return ended.getCount() == 0;
  }

  /**
   * Runs a reload, with RELOADING sent before it and READY after it. A reload during the start
   * sends neither, because the service manager would mistake that READY for the end of the start.
   */
  public <T> T reload(Supplier<T> reload) {
    Manager activeManager = started ? manager : null;
    if (activeManager == null) {
      return reload.get();
    }
    activeManager.reloading.run();
    try {
      return reload.get();
    } finally {
      activeManager.ready.run();
    }
  }

  /** Returns the text that {@code systemctl status} shows. */
  static String status(@Nullable String planeNote) {
    return planeNote == null ? "forwarding" : "not forwarding: " + planeNote;
  }

  /**
   * Returns the interval between watchdog pings, or zero if there is no watchdog. See
   * sd_watchdog_enabled(3).
   *
   * @param pid the ID of this process, which is needed because the variables may be meant for the
   *     parent process
   */
  static Duration watchdogInterval(Map<String, String> environment, long pid) {
    String micros = environment.getOrDefault("WATCHDOG_USEC", "");
    String watchdogPid = environment.getOrDefault("WATCHDOG_PID", "");
    if (!micros.matches("[0-9]{1,18}")
        || !(watchdogPid.isEmpty() || watchdogPid.equals(Long.toString(pid)))) {
      return Duration.ZERO;
    }
    return Duration.ofNanos(Long.parseLong(micros) / PINGS_PER_WATCHDOG_TIMEOUT * 1000);
  }

  @Override
  public void close() {
    ended.countDown();
  }
}
