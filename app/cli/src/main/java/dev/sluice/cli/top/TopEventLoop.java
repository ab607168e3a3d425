package dev.sluice.cli.top;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The event loop of {@code sluice top}. It passes key presses and the daemon's responses to the
 * model, {@link TopViewModel}, carries out the effects that the model returns, and redraws the
 * screen after each event.
 *
 * <p>The loop runs on the calling thread, which alone touches the model. One helper thread blocks
 * on the keyboard and another one on requests to the daemon. Both put their results into the event
 * queue.
 */
public final class TopEventLoop {
  /**
   * The interval at which the window size is polled. A signal handler is not used, because the
   * signal could hit any thread of the JVM.
   */
  private static final int TICK_MILLIS = 250;

  private static final long ONE_SECOND_NANOS = 1_000_000_000;

  private final TopDaemonClient daemon;
  private final LinkedBlockingQueue<TopEvent> events = new LinkedBlockingQueue<>();
  private final ExecutorService requestExecutor =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("daemon").factory());

  private TopEventLoop(TopDaemonClient daemon) {
    this.daemon = daemon;
  }

  /**
   * Polls the daemon twice, one second apart so that rates are known, and returns the whole view as
   * plain text.
   *
   * @param columns the maximum width of a line
   */
  public static List<String> snapshotText(TopDaemonClient daemon, int columns) {
    DaemonStatusSample first = daemon.poll(List.of());
    var top = new TopViewModel(first);
    LockSupport.parkNanos(ONE_SECOND_NANOS);
    DaemonStatusSample second = daemon.poll(List.of());
    List<TopEffect> _ = top.on(new TopEvent.Resized(columns, 0), second.nanos());
    List<TopEffect> _ = top.on(new TopEvent.Polled(second, 0), second.nanos());
    return TopScreenRenderer.drawAll(top).stream()
        .map(line -> line.text().stripTrailing())
        .toList();
  }

  /**
   * Runs the interactive view, which occupies the terminal until the user quits.
   *
   * @param colors whether to use colors
   */
  public static void run(TopDaemonClient daemon, boolean colors) throws InterruptedException {
    // If the first poll fails, the command fails, as any other command does without a daemon.
    var top = new TopViewModel(daemon.poll(List.of()));
    try (var window = FullScreenTerminal.open(colors)) {
      new TopEventLoop(daemon).serve(top, window);
    }
  }

  private void serve(TopViewModel top, FullScreenTerminal window) throws InterruptedException {
    Thread.ofPlatform().daemon().name("keys").start(() -> readKeys(window));
    while (true) {
      List<TopEffect> _ = top.on(window.size(), System.nanoTime());
      window.draw(TopScreenRenderer.draw(top, System.nanoTime()));
      TopEvent event = events.poll(TICK_MILLIS, TimeUnit.MILLISECONDS);
      for (TopEffect effect :
          top.on(event == null ? new TopEvent.Tick() : event, System.nanoTime())) {
        if (effect instanceof TopEffect.Quit) {
          return;
        }
        requestExecutor.execute(() -> events.add(execute(effect)));
      }
    }
  }

  private void readKeys(FullScreenTerminal window) {
    KeyPress key;
    do {
      key = window.readKey();
      events.add(new TopEvent.Pressed(key));
    } while (!key.equals(KeyPress.END_OF_INPUT));
  }

  private TopEvent execute(TopEffect effect) {
    try {
      return switch (effect) {
        case TopEffect.Poll(List<String> open) -> {
          long begun = System.nanoTime();
          DaemonStatusSample sample = daemon.poll(open);
          yield new TopEvent.Polled(sample, System.nanoTime() - begun);
        }
        case TopEffect.Explain(String kind, String name) ->
            new TopEvent.Explained("sluice why " + kind + " " + name, daemon.why(kind, name));
        case TopEffect.DryRun(var change) ->
            new TopEvent.DryRunCompleted(change, daemon.change(change, true, null));
        case TopEffect.Apply(var change, long generation) ->
            new TopEvent.Applied(daemon.change(change, false, generation));
        case TopEffect.Quit _ -> throw new IllegalStateException("it is not for the daemon");
      };
    } catch (RuntimeException e) {
      // This is usually a CommandException. Any other exception must be reported too, or the model
      // would wait for the result forever.
      String why = String.valueOf(e.getMessage());
      return effect instanceof TopEffect.Poll
          ? new TopEvent.PollFailed(why)
          : new TopEvent.Failed(why);
    }
  }
}
