package dev.sluice.daemon.systemd;

import dev.sluice.linux.socket.SystemdNotify;
import dev.sluice.linux.thread.Supervisor;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Informs the service manager that the daemon is ready, and then feeds its watchdog. Uses a thread
 * of its own, because both have to wait for others.
 */
public final class Supervision implements AutoCloseable {
  /** Number of signs of life within the watchdog's timeout. */
  private static final int SIGNS = 3;

  /** Interval of checks of the plane. */
  private static final Duration GLANCE = Duration.ofSeconds(1);

  /** The daemon; each method may wait, and may throw when the daemon ends meanwhile. */
  public interface Subject {
    /** Waits until it is decided whether the plane forwards. */
    void awaitPlane();

    /** Why the plane does not forward; null: it does. */
    @Nullable String planeNote();

    /**
     * Waits until the connections of other directors are known here, or have taken too long: then
     * directors can be restarted one after the other without losing any.
     */
    void awaitConnections();

    /** Returns when each thread that must not hang has completed a turn. */
    void takeTurns();
  }

  /** The messages to the service manager. */
  record Manager(Consumer<String> status, Runnable ready, Runnable alive, Runnable reloading) {}

  private final @Nullable Manager manager;
  private final CountDownLatch ended = new CountDownLatch(1);

  /** Whether the manager knows that the start is complete. */
  private volatile boolean started;

  private Supervision(@Nullable Manager manager) {
    this.manager = manager;
  }

  /**
   * Begins, once VRRP listens.
   *
   * @param manager empty: there is none, and nothing is done
   */
  public static Supervision begin(Optional<SystemdNotify> manager, Subject subject) {
    Duration pause = pause(System.getenv(), ProcessHandle.current().pid());
    return manager
        .map(m -> begin(new Manager(m::status, m::ready, m::alive, m::reloading), subject, pause))
        .orElseGet(() -> new Supervision(null));
  }

  /**
   * Begins to inform a manager.
   *
   * @param pause interval of signs of life; zero: there is no watchdog
   */
  static Supervision begin(Manager manager, Subject subject, Duration pause) {
    var supervision = new Supervision(manager);
    Thread _ =
        Supervisor.start(
            "sluice-manager",
            supervision::hasEnded,
            () -> supervision.tell(manager, subject, pause));
    return supervision;
  }

  private void tell(Manager manager, Subject subject, Duration pause) {
    try {
      subject.awaitPlane();
      String reported = status(subject.planeNote());
      manager.status.accept(reported);
      if (!started) {
        subject.awaitConnections();
        manager.ready.run();
        started = true;
      }
      long due = System.nanoTime();
      long wait = 0;
      while (!ended.await(wait, TimeUnit.NANOSECONDS)) {
        // A reload may have brought the first service, or taken the last.
        String now = status(subject.planeNote());
        if (!now.equals(reported)) {
          manager.status.accept(now);
          reported = now;
        }
        wait = GLANCE.toNanos();
        if (!pause.isZero()) {
          if (System.nanoTime() - due >= 0) {
            subject.takeTurns();
            manager.alive.run();
            due = System.nanoTime() + pause.toNanos();
          }
          wait = Math.min(wait, Math.max(0, due - System.nanoTime()));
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
   * Carries out a reload, and informs the manager. A reload during the start is part of it: "ready"
   * at its end would be taken for the start's.
   */
  public <T> T reload(Supplier<T> reload) {
    Manager listening = started ? manager : null;
    if (listening == null) {
      return reload.get();
    }
    listening.reloading.run();
    try {
      return reload.get();
    } finally {
      listening.ready.run();
    }
  }

  /** The text for {@code systemctl status}. */
  static String status(@Nullable String planeNote) {
    return planeNote == null ? "forwarding" : "not forwarding: " + planeNote;
  }

  /**
   * The interval of signs of life; zero: there is no watchdog (sd_watchdog_enabled(3)).
   *
   * @param pid our process: the variables may be meant for its parent
   */
  static Duration pause(Map<String, String> environment, long pid) {
    String micros = environment.getOrDefault("WATCHDOG_USEC", "");
    String meant = environment.getOrDefault("WATCHDOG_PID", "");
    if (!micros.matches("[0-9]{1,18}") || !(meant.isEmpty() || meant.equals(Long.toString(pid)))) {
      return Duration.ZERO;
    }
    return Duration.ofNanos(Long.parseLong(micros) / SIGNS * 1000);
  }

  @Override
  public void close() {
    ended.countDown();
  }
}
