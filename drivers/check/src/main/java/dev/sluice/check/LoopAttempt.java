package dev.sluice.check;

import dev.sluice.linux.loop.EventLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The common part of all tries: the outcome is reported once, after everything has been released,
 * and an exception ends the try. The loop would only log the exception, and the check would wait
 * for ever.
 */
abstract class LoopAttempt implements Attempt {
  final EventLoop loop;
  private @Nullable Consumer<End> whenEnded;
  private long startedNanos;

  LoopAttempt(EventLoop loop) {
    this.loop = loop;
  }

  /** Begins; may finish before it returns. */
  abstract void begin();

  /** Gives back descriptors, processes and timers; at the end or when the try is given up. */
  abstract void release();

  @Override
  public final void start(Consumer<End> ended) {
    whenEnded = ended;
    startedNanos = System.nanoTime();
    guarded(this::begin).run();
  }

  @Override
  public final void cancel() {
    whenEnded = null;
    release();
  }

  final boolean ended() {
    return whenEnded == null;
  }

  /** The start of the try, on the scale of {@link System#nanoTime}. */
  final long startedNanos() {
    return startedNanos;
  }

  final void finish(End how) {
    Consumer<End> tell = whenEnded;
    whenEnded = null;
    try {
      release();
    } finally {
      if (tell != null) {
        tell.accept(how);
      }
    }
  }

  /** Wraps a callback, as for timers and tasks, so that an exception ends the try. */
  final Runnable guarded(Runnable work) {
    return () -> {
      try {
        work.run();
      } catch (RuntimeException | Error e) {
        if (ended()) {
          throw e; // thrown by the callback
        }
        broke(e);
      }
    };
  }

  /** Wraps a descriptor's callback, so that an exception ends the try. */
  final EventLoop.FdHandler whenReady(EventLoop.FdHandler handler) {
    return events -> {
      try {
        handler.ready(events);
      } catch (RuntimeException | Error e) {
        if (ended()) {
          throw e; // thrown by the callback
        }
        broke(e);
      }
    };
  }

  private void broke(Throwable fault) {
    finish(End.broken(fault, System.nanoTime() - startedNanos));
  }
}
