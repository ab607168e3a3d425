package dev.sluice.hooks.notify;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.loop.PipeReaders;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds new readers of the pipes, on a thread of its own that exists once there is a pipe:
 * searching /proc may take some milliseconds.
 */
final class PipeReaderWatch implements AutoCloseable {
  /**
   * Delay before readers are looked up: some open a pipe for a moment only, or follow another one.
   */
  private static final long SETTLE_NANOS = 50_000_000L;

  private static final long LEAST_PERIOD_NANOS = 1_000_000_000L;

  private @Nullable EventLoop loop;
  private final Map<PipeWriter, Watched> watched = new HashMap<>();

  private static final class Watched {
    final PipeReaders readers;
    final EventLoop.Watch watch;
    final EventLoop.Timer timer;
    long lookedNanos;

    Watched(EventLoop loop, PipeWriter pipe, PipeReaders readers) {
      this.readers = readers;
      this.lookedNanos = loop.nowNanos() - LEAST_PERIOD_NANOS;
      this.timer =
          loop.timer(() -> {
            lookedNanos = loop.nowNanos();
            PipeReaders.Look look = readers.look();
            pipe.looked(look.reading(), look.living());
          });
      this.watch =
          loop.watch(
              readers.fd(),
              EventLoop.READ,
              _ -> {
                if (readers.changed() && !timer.armed()) {
                  timer.at(
                      Math.max(loop.nowNanos() + SETTLE_NANOS, lookedNanos + LEAST_PERIOD_NANOS));
                }
              });
      // A process may have had it open before it was ours.
      timer.after(SETTLE_NANOS);
    }

    void end() {
      timer.cancel();
      watch.close();
      readers.close();
    }
  }

  /**
   * Reports a pipe's readers to it from now on.
   *
   * @throws SyscallException when it cannot be watched
   */
  void add(PipeWriter pipe) {
    EventLoop on = loop;
    if (on == null) {
      EventLoop opened = EventLoop.open("pipes");
      on = opened;
      loop = on;
      Thread _ = Thread.ofPlatform().name("sluice-pipes").daemon().start(() -> run(opened));
    }
    EventLoop running = on;
    PipeReaders readers = PipeReaders.of(pipe.path());
    running.execute(() -> watched.put(pipe, new Watched(running, pipe, readers)));
  }

  private void run(EventLoop on) {
    try {
      on.runSupervised();
    } finally {
      watched.values().forEach(one -> one.readers.close());
      on.close();
    }
  }

  /** The pipe is closed. */
  void remove(PipeWriter pipe) {
    EventLoop on = loop;
    if (on != null) {
      on.execute(() -> {
        Watched one = watched.remove(pipe);
        if (one != null) {
          one.end();
        }
      });
    }
  }

  @Override
  public void close() {
    EventLoop on = loop;
    if (on != null) {
      loop = null;
      on.stop();
    }
  }
}
