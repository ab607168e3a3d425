package dev.sluice.announce.router;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.router.RouterTroubleDetector.Trouble;
import dev.sluice.announce.router.RoutingDaemonSnapshot.Session;
import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Polls the routing daemon (BIRD or FRR) about once a second, to verify that it exports the
 * announced VIPs. It publishes each result as a {@link RoutingDaemonSnapshot}, and emits an event
 * when a problem begins or ends.
 *
 * <p>The result never changes a route class: the addresses stay in the kernel, where a restarted
 * routing daemon finds them. {@code RouteAnnouncer} owns the poller. Polls and callbacks run on the
 * thread {@code sluice-router}; {@link #view} may be called from any thread.
 */
public final class RouterPoller implements AutoCloseable {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The interval is at least this multiple of a poll's duration. That limits the load on a routing
   * daemon with a full routing table.
   */
  private static final int INTERVAL_FACTOR = 20;

  /** Limits that interval, because one stalled poll would leave its result in use for minutes. */
  private static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

  private final Supplier<Announce> settings;
  private final Supplier<Set<InetAddress>> announced;
  private final Runnable changed;
  private final Consumer<AnnounceEvent> events;
  private final RouterTroubleDetector detector = new RouterTroubleDetector();
  private final Thread thread;
  private Map<String, Trouble> troubles = Map.of();
  private volatile RoutingDaemonSnapshot view = RoutingDaemonSnapshot.NOT_POLLED;
  private volatile boolean closed;

  /**
   * Creates a poller, which is idle until {@link #start}.
   *
   * @param changed runs when {@link #view} has changed
   */
  public RouterPoller(
      Supplier<Announce> settings,
      Supplier<Set<InetAddress>> announced,
      Runnable changed,
      Consumer<AnnounceEvent> events) {
    this.settings = settings;
    this.announced = announced;
    this.changed = changed;
    this.events = events;
    this.thread =
        Thread.ofPlatform()
            .name("sluice-router")
            .daemon()
            .unstarted(ThreadSupervisor.restarting(() -> closed, this::run));
  }

  public void start() {
    thread.start();
  }

  /** Returns the result of the last poll. */
  public RoutingDaemonSnapshot view() {
    return view;
  }

  private void run() {
    while (!closed) {
      long began = System.nanoTime();
      try (var _ = StallMonitor.during("polling the routing daemon", StallMonitor.Kind.IO)) {
        poll(settings.get());
      }
      long took = view.answers() ? System.nanoTime() - began : 0;
      LockSupport.parkNanos(
          Math.clamp(took * INTERVAL_FACTOR, PERIOD.toNanos(), MAX_INTERVAL.toNanos()));
    }
  }

  private void poll(Announce config) {
    try {
      Set<InetAddress> addresses = announced.get();
      List<Session> sessions =
          RouterSessionReader.query(
              config.routingDaemon(), config.controlSocket(), RESPONSE_TIMEOUT, addresses);
      publish(true, sessions, detector.detect(config.routingDaemon(), sessions, addresses));
    } catch (IOException e) {
      publish(false, List.of(), detector.onQueryFailed(config, e));
    }
  }

  private void publish(boolean answers, List<Session> sessions, Map<String, Trouble> current) {
    if (closed) {
      return;
    }
    RoutingDaemonSnapshot before = view;
    view =
        new RoutingDaemonSnapshot(
            answers, sessions, current.values().stream().map(Trouble::what).toList());
    if (!view.equals(before)) {
      changed.run();
    }
    troubles.forEach((key, trouble) -> {
      if (answers && !current.containsKey(key)) {
        events.accept(new AnnounceEvent.RouterRecovered(trouble.end()));
      }
    });
    current.forEach((key, trouble) -> {
      if (!troubles.containsKey(key)) {
        events.accept(new AnnounceEvent.RouterTrouble(trouble.text()));
      }
    });
    troubles = current;
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
