package dev.sluice.dbus;

import dev.sluice.linux.thread.Supervisor;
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
 * Keeps a name on the bus: a bus that is gone is looked for each second, and logged once. One
 * thread connects and sends signals, another answers calls; nobody else ever waits for the bus.
 */
final class BusLink {
  private static final System.Logger LOG = System.getLogger(BusLink.class.getName());

  private static final int AGAIN_SECONDS = 1;

  /** A bus that refuses the name may log each attempt. */
  private static final int REFUSED_SECONDS = 5;

  /** A bus that has not answered by then is reported; we go on waiting. */
  private static final int PATIENCE_SECONDS = 5;

  /** For the last signals; only a bus that takes nothing, or a busy machine, needs that long. */
  private static final Duration LAST_WORDS = Duration.ofSeconds(2);

  private static final int MOST_WAITING = 10_000;

  private final String address;
  private final String name;
  private final Supplier<List<Signal>> greeting;
  private final Function<Call, Reply> answers;
  private final BlockingQueue<Task> tasks = new LinkedBlockingQueue<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread thread;
  private volatile boolean owner;
  private String told = "";

  private sealed interface Task {
    record Send(Signal signal) implements Task {}

    /** The connection is of no more use. */
    record Lost(Connection which, Exception why) implements Task {}

    /** Too many signals have waited, and are dropped: all states are told again. */
    record Greet() implements Task {}

    record End() implements Task {}
  }

  /**
   * A link that lasts until {@link #end}.
   *
   * @param greeting the signals that tell how things stand, whenever the name has become ours
   */
  BusLink(
      String address, String name, Supplier<List<Signal>> greeting, Function<Call, Reply> answers) {
    this.address = address;
    this.name = name;
    this.greeting = greeting;
    this.answers = answers;
    this.thread =
        Thread.ofPlatform()
            .name("sluice-dbus")
            .daemon()
            .unstarted(Supervisor.restarting(() -> ended.getCount() == 0, this::run));
    thread.start();
  }

  /** Sends a signal soon, if the name is ours; returns at once. */
  void send(Signal signal) {
    if (tasks.size() >= MOST_WAITING) {
      tasks.removeIf(task -> task instanceof Task.Send || task instanceof Task.Greet);
      tasks.add(new Task.Greet());
    }
    if (owner) {
      tasks.add(new Task.Send(signal));
    }
  }

  /** Leaves the bus after the signals that wait; returns at once. */
  void end() {
    ended.countDown();
    tasks.add(new Task.End());
    CompletableFuture.delayedExecutor(owner ? LAST_WORDS.toMillis() : 0, TimeUnit.MILLISECONDS)
        .execute(thread::interrupt);
  }

  /** Waits a little for that. */
  void awaitEnd() {
    try {
      boolean _ = thread.join(LAST_WORDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (!ended.await(attempt(), TimeUnit.SECONDS)) {
        // Once more.
      }
    } catch (InterruptedException _) {
      // By end().
    } catch (NoClassDefFoundError _) {
      problem("its library is not loaded; remedy: start the daemon with the launcher 'sluice'");
    }
  }

  /** Uses a connection for as long as it lasts; returns the seconds until the next. */
  private int attempt() throws InterruptedException {
    var answered = new CompletableFuture<@Nullable Void>();
    var _ =
        answered
            .orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS)
            .whenComplete((_, late) -> {
              if (late != null) {
                problem("the bus at " + address + " does not answer; sluice keeps waiting");
              }
            });
    try (var connection = new Connection(address)) {
      boolean ours = connection.requestName(name);
      answered.complete(null);
      if (!ours) {
        problem(
            name
                + " belongs to another program, perhaps a running keepalived; sluice takes the name as soon as that program exits");
        connection.awaitName();
      }
      talk(connection);
    } catch (Connection.RefusedException e) {
      problem(
          "the bus refuses the name %s: %s; it is tried again every %d s; remedy: a dbus_service_name with dots, and a policy that allows it, as /usr/share/dbus-1/system.d/sluice.conf does for org.keepalived.Vrrp1"
              .formatted(name, e.getMessage(), REFUSED_SECONDS));
      return REFUSED_SECONDS;
    } catch (IOException | RuntimeException e) {
      problem(
          ("the bus at %s cannot be used: %s; it is retried every second; remedy: start"
                  + " the service dbus")
              .formatted(address, e.getMessage() == null ? e : e.getMessage()));
    } finally {
      owner = false;
      answered.complete(null);
    }
    return AGAIN_SECONDS;
  }

  private void talk(Connection connection) throws IOException, InterruptedException {
    tasks.removeIf(task -> !(task instanceof Task.End));
    owner = true;
    found();
    Thread _ =
        Thread.ofPlatform().name("sluice-dbus-calls").daemon().start(() -> serve(connection));
    // A change may be in the greeting, and come as a signal as well.
    var states = new HashMap<String, InstanceState>();
    for (Task task = new Task.Greet(); !(task instanceof Task.End); task = tasks.take()) {
      List<Signal> signals =
          switch (task) {
            case Task.Greet _ -> {
              states.clear();
              yield greeting.get();
            }
            case Task.Send(Signal signal) -> List.of(signal);
            case Task.Lost(Connection which, Exception why) when which == connection ->
                throw new IOException(why.getMessage(), why);
            case Task.Lost _, Task.End _ -> List.of();
          };
      for (Signal signal : signals) {
        InstanceState state = signal.state();
        if (state == null || states.put(signal.path(), state) != state) {
          connection.send(signal);
        }
      }
    }
  }

  private void serve(Connection connection) {
    try {
      connection.serve(answers);
    } catch (IOException | RuntimeException e) {
      tasks.add(new Task.Lost(connection, e));
    } catch (Error e) {
      tasks.add(new Task.Lost(connection, new IOException("its thread has failed", e)));
      throw e;
    }
  }

  private synchronized void found() {
    told = "";
    LOG.log(System.Logger.Level.INFO, "D-Bus: {0} on the bus at {1}", name, address);
  }

  private synchronized void problem(String text) {
    if (ended.getCount() != 0 && !text.equals(told)) {
      told = text;
      LOG.log(System.Logger.Level.WARNING, "no D-Bus: " + text);
    }
  }
}
