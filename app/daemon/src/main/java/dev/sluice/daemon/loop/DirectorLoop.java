package dev.sluice.daemon.loop;

import dev.sluice.director.Director;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link Director} on the core thread: gives it the inputs of all threads and the time,
 * and has its effects carried out.
 */
public final class DirectorLoop {
  /** Limit of results in a turn: a hundred thousand checks report their state when they begin. */
  private static final int RESULTS_A_TURN = 256;

  /** So long the results of checks may follow each other without any effect. */
  private static final long BATCH_NANOS = 50_000_000;

  private final Director director;
  private final ScheduledExecutorService core;
  private final Function<Effect, @Nullable Input> effects;
  private final Queue<Supplier<Input>> inputs = new ConcurrentLinkedQueue<>();
  private final Queue<Input> results = new ConcurrentLinkedQueue<>();
  private final Coalescer turns;
  private @Nullable ScheduledFuture<?> timer;
  private long timerAt = Moment.NEVER;
  private long settledAt;

  /**
   * Creates the loop.
   *
   * @param effects carries one out, and returns the result of an immediate one
   */
  public DirectorLoop(
      Director director, ScheduledExecutorService core, Function<Effect, @Nullable Input> effects) {
    this.director = director;
    this.core = core;
    this.effects = effects;
    this.turns = new Coalescer(this::soon, this::turn);
  }

  private void soon(Runnable task) {
    try {
      core.execute(new LoggedTask("the director", task));
    } catch (RejectedExecutionException _) {
      // the daemon ends
    }
  }

  /** Queues an input; from any thread. */
  public void post(Input input) {
    inputs.add(() -> input);
    turns.soon();
  }

  /** Queues the result of a check, which other inputs may overtake; from any thread. */
  public void postResult(Input input) {
    results.add(input);
    turns.soon();
  }

  /**
   * For a driver that tells its whole state: a task for any thread, after which the director gets
   * the state as it is by then.
   */
  public Runnable whenChanged(Supplier<Input> state) {
    var queued = new AtomicBoolean();
    return () -> {
      if (!queued.getAndSet(true)) {
        inputs.add(() -> {
          queued.set(false);
          return state.get();
        });
        turns.soon();
      }
    };
  }

  /**
   * Gives the director inputs, and carries out what follows; on the core thread.
   *
   * @throws RuntimeException that of the first effect that failed; the others were carried out
   */
  public void run(Input... together) {
    for (Input input : together) {
      director.on(input, now());
    }
    settle();
  }

  /** As {@link #run} for a source of services; returns what the plane made of the change. */
  public TableResult change(Input source) {
    run(source);
    return director.view().tableResult();
  }

  /** What the director knows; to be asked on the core thread. */
  public DirectorView view() {
    return director.view();
  }

  private void turn() {
    try {
      Moment now = now();
      for (int i = 0; i < RESULTS_A_TURN && !results.isEmpty(); i++) {
        director.on(results.remove(), now);
      }
      if (results.isEmpty() || !inputs.isEmpty() || now.nanos() - settledAt > BATCH_NANOS) {
        settle();
      }
    } finally {
      if (!results.isEmpty()) {
        turns.soon();
      }
    }
  }

  private void settle() {
    RuntimeException failure = null;
    try {
      for (List<Effect> round = next(); !round.isEmpty(); round = next()) {
        for (Effect effect : round) {
          try {
            Input result = effects.apply(effect);
            if (result != null) {
              director.on(result, now());
            }
          } catch (RuntimeException e) {
            failure = failure == null ? e : failure;
          }
        }
      }
    } catch (RuntimeException | Error e) {
      // A director that fails must neither spin nor stand still.
      wakeAt(System.nanoTime() + Moment.SECOND);
      throw e;
    }
    settledAt = System.nanoTime();
    wakeAt(director.nextDeadline());
    if (failure != null) {
      throw failure;
    }
  }

  private List<Effect> next() {
    for (Supplier<Input> input = inputs.poll(); input != null; input = inputs.poll()) {
      // The time first: a state that says how old it is must not seem younger.
      Moment now = now();
      director.on(input.get(), now);
    }
    List<Effect> round = director.reconcile(now());
    return round;
  }

  private void wakeAt(long deadline) {
    if (deadline >= timerAt || core.isShutdown()) {
      return;
    }
    if (timer != null) {
      timer.cancel(false);
    }
    timerAt = deadline;
    timer =
        core.schedule(
            new LoggedTask("the director", this::wake),
            Math.max(0, deadline - System.nanoTime()),
            TimeUnit.NANOSECONDS);
  }

  private void wake() {
    timer = null;
    timerAt = Moment.NEVER;
    settle();
  }

  private static Moment now() {
    return new Moment(System.nanoTime(), System.currentTimeMillis());
  }
}
