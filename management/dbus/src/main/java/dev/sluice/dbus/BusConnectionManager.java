package dev.sluice.dbus;

import dev.sluice.linux.thread.ThreadSupervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the connection to the D-Bus daemon and the ownership of sluice's service name. If the
 * bus is unavailable, the link reconnects every second and logs each distinct problem only once.
 * {@link Bus} creates one link while D-Bus is enabled.
 *
 * <p>The thread {@code sluice-dbus} connects, and sends the signals that other threads have queued.
 * A second thread serves incoming method calls. The callers of {@link #send} and {@link #end}
 * therefore never block on the bus.
 */
final class BusConnectionManager {
  private static final System.Logger LOG = System.getLogger(BusConnectionManager.class.getName());

  private static final int RETRY_INTERVAL_SECONDS = 1;

  /**
   * The longer retry interval after the bus has refused the name, because the bus may log each
   * attempt.
   */
  private static final int REFUSED_BACKOFF_SECONDS = 5;

  /** If the bus has not responded after this time, a warning is logged and the wait continues. */
  private static final int CONNECT_WARNING_SECONDS = 5;

  /**
   * The time allowed for sending the last signals. Only a bus that reads nothing, or a busy host,
   * needs that long.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private static final int MAX_QUEUED_SIGNALS = 10_000;

  private final String address;
  private final String name;
  private final Supplier<List<BusSignal>> initialSignals;
  private final Function<BusMethodCall, BusReply> callHandler;
  private final BlockingQueue<Task> tasks = new LinkedBlockingQueue<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread thread;
  private volatile boolean owner;
  private String lastWarning = "";

  private sealed interface Task {
    record Send(BusSignal signal) implements Task {}

    /** Reports that a connection has failed. */
    record Lost(BusConnection which, Exception why) implements Task {}

    /**
     * Sends the current state of all instances: after connecting, and after the queue has
     * overflowed and its signals were dropped.
     */
    record SendInitialSignals() implements Task {}

    record End() implements Task {}
  }

  /**
   * Starts a link that lasts until {@link #end}.
   *
   * @param initialSignals supplies the signals that describe the current state, which are sent
   *     whenever the name has been acquired
   */
  BusConnectionManager(
      String address,
      String name,
      Supplier<List<BusSignal>> initialSignals,
      Function<BusMethodCall, BusReply> callHandler) {
    this.address = address;
    this.name = name;
    this.initialSignals = initialSignals;
    this.callHandler = callHandler;
    this.thread =
        Thread.ofPlatform()
            .name("sluice-dbus")
            .daemon()
            .unstarted(ThreadSupervisor.restarting(() -> ended.getCount() == 0, this::run));
    thread.start();
  }

  /** Queues a signal if the link currently owns the name. Does not block. */
  void send(BusSignal signal) {
    if (tasks.size() >= MAX_QUEUED_SIGNALS) {
      tasks.removeIf(task -> task instanceof Task.Send || task instanceof Task.SendInitialSignals);
      tasks.add(new Task.SendInitialSignals());
    }
    if (owner) {
      tasks.add(new Task.Send(signal));
    }
  }

  /** Disconnects from the bus after the queued signals are sent. Does not block. */
  void end() {
    ended.countDown();
    tasks.add(new Task.End());
    CompletableFuture.delayedExecutor(
            owner ? SHUTDOWN_TIMEOUT.toMillis() : 0, TimeUnit.MILLISECONDS)
        .execute(thread::interrupt);
  }

  /** Waits for a limited time until the link has disconnected after {@link #end}. */
  void awaitEnd() {
    try {
      boolean _ = thread.join(SHUTDOWN_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (!ended.await(attempt(), TimeUnit.SECONDS)) {
        // Reconnect.
      }
    } catch (InterruptedException _) {
      // end() has interrupted this thread.
    } catch (NoClassDefFoundError _) {
      warnOnce("its library is not loaded; remedy: start the daemon with the launcher 'sluice'");
    }
  }

  /**
   * Connects and uses the connection until it ends. Returns the seconds to wait before the next
   * attempt.
   */
  private int attempt() throws InterruptedException {
    var connected = new CompletableFuture<@Nullable Void>();
    var _ =
        connected
            .orTimeout(CONNECT_WARNING_SECONDS, TimeUnit.SECONDS)
            .whenComplete((_, late) -> {
              if (late != null) {
                warnOnce("the bus at " + address + " does not answer; sluice keeps waiting");
              }
            });
    try (var connection = new BusConnection(address)) {
      boolean acquired = connection.requestName(name);
      connected.complete(null);
      if (!acquired) {
        warnOnce(
            name
                + " belongs to another program, perhaps a running keepalived; sluice takes the name as soon as that program exits");
        connection.awaitName();
      }
      sendSignals(connection);
    } catch (BusConnection.RefusedException e) {
      warnOnce(
          "the bus refuses the name %s: %s; it is tried again every %d s; remedy: a dbus_service_name with dots, and a policy that allows it, as /usr/share/dbus-1/system.d/sluice.conf does for org.keepalived.Vrrp1"
              .formatted(name, e.getMessage(), REFUSED_BACKOFF_SECONDS));
      return REFUSED_BACKOFF_SECONDS;
    } catch (IOException | RuntimeException e) {
      warnOnce(
          ("the bus at %s cannot be used: %s; it is retried every second; remedy: start"
                  + " the service dbus")
              .formatted(address, e.getMessage() == null ? e : e.getMessage()));
    } finally {
      owner = false;
      connected.complete(null);
    }
    return RETRY_INTERVAL_SECONDS;
  }

  private void sendSignals(BusConnection connection) throws IOException, InterruptedException {
    tasks.removeIf(task -> !(task instanceof Task.End));
    owner = true;
    logConnected();
    Thread _ =
        Thread.ofPlatform().name("sluice-dbus-calls").daemon().start(() -> serve(connection));
    // A state change can be part of the initial signals and also be queued, so skip repeated
    // states.
    var states = new HashMap<String, BusInstanceState>();
    for (Task task = new Task.SendInitialSignals();
        !(task instanceof Task.End);
        task = tasks.take()) {
      List<BusSignal> signals =
          switch (task) {
            case Task.SendInitialSignals _ -> {
              states.clear();
              yield initialSignals.get();
            }
            case Task.Send(BusSignal signal) -> List.of(signal);
            case Task.Lost(BusConnection which, Exception why) when which == connection ->
                throw new IOException(why.getMessage(), why);
            case Task.Lost _, Task.End _ -> List.of();
          };
      for (BusSignal signal : signals) {
        BusInstanceState state = signal.state();
        if (state == null || states.put(signal.path(), state) != state) {
          connection.send(signal);
        }
      }
    }
  }

  private void serve(BusConnection connection) {
    try {
      connection.serve(callHandler);
    } catch (IOException | RuntimeException e) {
      tasks.add(new Task.Lost(connection, e));
    } catch (Error e) {
      tasks.add(new Task.Lost(connection, new IOException("its thread has failed", e)));
      throw e;
    }
  }

  private synchronized void logConnected() {
    lastWarning = "";
    LOG.log(System.Logger.Level.INFO, "D-Bus: {0} on the bus at {1}", name, address);
  }

  private synchronized void warnOnce(String text) {
    if (ended.getCount() != 0 && !text.equals(lastWarning)) {
      lastWarning = text;
      LOG.log(System.Logger.Level.WARNING, "no D-Bus: " + text);
    }
  }
}
