package dev.sluice.cli.top;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * {@code sluice top}: brings {@link Top} the keys and the daemon's answers, and its screen to the
 * terminal. Two other threads wait, one for keys, one for the daemon.
 */
public final class Session {
  /** The window's size is looked at so often: a signal handler could hit any thread of the JVM. */
  private static final int TICK_MILLIS = 250;

  private static final long SECOND = 1_000_000_000;

  private final DaemonLink daemon;
  private final LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final ExecutorService asker =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("daemon").factory());

  private Session(DaemonLink daemon) {
    this.daemon = daemon;
  }

  /**
   * Two looks a second apart, as text.
   *
   * @param columns of its lines at most
   */
  public static List<String> picture(DaemonLink daemon, int columns) {
    Reading first = daemon.look(List.of());
    var top = new Top(first);
    LockSupport.parkNanos(SECOND);
    Reading second = daemon.look(List.of());
    List<Order> _ = top.on(new Event.Resized(columns, 0), second.nanos());
    List<Order> _ = top.on(new Event.Seen(second, 0), second.nanos());
    return Screen.whole(top).stream().map(line -> line.text().stripTrailing()).toList();
  }

  /**
   * Has the terminal until the user leaves.
   *
   * @param colours whether the user wants some
   */
  public static void run(DaemonLink daemon, boolean colours) throws InterruptedException {
    // A daemon that does not answer now is an error, as for each other verb.
    var top = new Top(daemon.look(List.of()));
    try (var window = Window.open(colours)) {
      new Session(daemon).serve(top, window);
    }
  }

  private void serve(Top top, Window window) throws InterruptedException {
    Thread.ofPlatform().daemon().name("keys").start(() -> readKeys(window));
    while (true) {
      List<Order> _ = top.on(window.size(), System.nanoTime());
      window.draw(Screen.draw(top, System.nanoTime()));
      Event event = events.poll(TICK_MILLIS, TimeUnit.MILLISECONDS);
      for (Order order : top.on(event == null ? new Event.Passed() : event, System.nanoTime())) {
        if (order instanceof Order.Leave) {
          return;
        }
        asker.execute(() -> events.add(carryOut(order)));
      }
    }
  }

  private void readKeys(Window window) {
    Key key;
    do {
      key = window.key();
      events.add(new Event.Pressed(key));
    } while (!key.equals(Key.GONE));
  }

  private Event carryOut(Order order) {
    try {
      return switch (order) {
        case Order.Look(List<String> open) -> {
          long begun = System.nanoTime();
          Reading reading = daemon.look(open);
          yield new Event.Seen(reading, System.nanoTime() - begun);
        }
        case Order.Explain(String kind, String name) ->
            new Event.Explained("sluice why " + kind + " " + name, daemon.why(kind, name));
        case Order.Propose(var change) ->
            new Event.Proposed(change, daemon.change(change, true, null));
        case Order.Make(var change, long generation) ->
            new Event.Made(daemon.change(change, false, generation));
        case Order.Leave _ -> throw new IllegalStateException("it is not for the daemon");
      };
    } catch (RuntimeException e) {
      // Mostly a CommandException. Another one must not leave the picture old for ever either.
      String why = String.valueOf(e.getMessage());
      return order instanceof Order.Look ? new Event.Silent(why) : new Event.Failed(why);
    }
  }
}
