package dev.sluice.check;

import dev.sluice.linux.loop.EventLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The base class of all {@link CheckAttempt}s. It reports the end exactly once, after the attempt's
 * resources are released. It also wraps callbacks so that an exception ends the attempt; otherwise
 * the event loop would only log the exception, and the check would wait forever. Confined to the
 * check thread.
 */
abstract class AbstractCheckAttempt implements CheckAttempt {
  final EventLoop loop;
  private @Nullable Consumer<End> whenEnded;
  private long startedNanos;

  AbstractCheckAttempt(EventLoop loop) {
    this.loop = loop;
  }

  /** Starts the attempt's I/O. The attempt may finish before this method returns. */
  abstract void begin();

  /** Releases descriptors, processes and timers. Called when the attempt ends or is canceled. */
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

  final boolean hasEnded() {
    return whenEnded == null;
  }

  /** Returns when the attempt started, on the scale of {@link System#nanoTime}. */
  final long startedNanos() {
    return startedNanos;
  }

  final void finish(End how) {
    Consumer<End> callback = whenEnded;
    whenEnded = null;
    try {
      release();
    } finally {
      if (callback != null) {
        callback.accept(how);
      }
    }
  }

  /** Wraps the callback of a timer or task, so that an exception ends the attempt. */
  final Runnable guarded(Runnable work) {
    return () -> {
      try {
        work.run();
      } catch (RuntimeException | Error e) {
        if (hasEnded()) {
          // The attempt has already ended, so the exception is from its completion callback.
          throw e;
        }
        failWith(e);
      }
    };
  }

  /** Wraps the handler of a file descriptor, so that an exception ends the attempt. */
  final EventLoop.FdHandler guardedHandler(EventLoop.FdHandler handler) {
    return events -> {
      try {
        handler.ready(events);
      } catch (RuntimeException | Error e) {
        if (hasEnded()) {
          // The attempt has already ended, so the exception is from its completion callback.
          throw e;
        }
        failWith(e);
      }
    };
  }

  private void failWith(Throwable fault) {
    finish(End.fromException(fault, System.nanoTime() - startedNanos));
  }
}
