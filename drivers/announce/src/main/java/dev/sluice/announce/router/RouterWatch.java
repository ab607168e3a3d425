package dev.sluice.announce.router;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.router.RouterTroubles.Trouble;
import dev.sluice.announce.router.RouterView.Session;
import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.thread.Supervisor;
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
 * Asks the routing daemon once a second whether it does its part. The answer changes no class: the
 * addresses are in the kernel, where a daemon that comes back finds them by itself.
 */
public final class RouterWatch implements AutoCloseable {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** A daemon with a whole routing table spends at most this part of its time on us. */
  private static final int SHARE = 20;

  private final Supplier<Announce> settings;
  private final Supplier<Set<InetAddress>> announced;
  private final Runnable changed;
  private final Consumer<AnnounceEvent> events;
  private final RouterTroubles words = new RouterTroubles();
  private final Thread thread;
  private Map<String, Trouble> troubles = Map.of();
  private volatile RouterView view = RouterView.NOT_ASKED;
  private volatile boolean closed;

  /**
   * Nobody is asked until {@link #start}.
   *
   * @param changed runs when {@link #view} has changed
   */
  public RouterWatch(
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
            .unstarted(Supervisor.restarting(() -> closed, this::run));
  }

  /** Begins to ask. */
  public void start() {
    thread.start();
  }

  /** The last answer. */
  public RouterView view() {
    return view;
  }

  private void run() {
    while (!closed) {
      long began = System.nanoTime();
      look(settings.get());
      long took = view.answers() ? System.nanoTime() - began : 0;
      LockSupport.parkNanos(Math.max(PERIOD.toNanos(), took * SHARE));
    }
  }

  private void look(Announce by) {
    try {
      Set<InetAddress> addresses = announced.get();
      List<Session> sessions =
          Sessions.ask(by.routingDaemon(), by.controlSocket(), PATIENCE, addresses);
      tell(true, sessions, words.of(by.routingDaemon(), sessions, addresses));
    } catch (IOException e) {
      tell(false, List.of(), words.unanswered(by, e));
    }
  }

  private void tell(boolean answers, List<Session> sessions, Map<String, Trouble> now) {
    if (closed) {
      return;
    }
    RouterView before = view;
    view = new RouterView(answers, sessions, now.values().stream().map(Trouble::what).toList());
    if (!view.equals(before)) {
      changed.run();
    }
    troubles.forEach((key, trouble) -> {
      if (answers && !now.containsKey(key)) {
        events.accept(new AnnounceEvent.RouterRecovered(trouble.end()));
      }
    });
    now.forEach((key, trouble) -> {
      if (!troubles.containsKey(key)) {
        events.accept(new AnnounceEvent.RouterTrouble(trouble.text()));
      }
    });
    troubles = now;
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
