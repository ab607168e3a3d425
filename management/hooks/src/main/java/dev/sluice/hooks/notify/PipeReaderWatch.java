package dev.sluice.hooks.notify;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.loop.PipeReaderDetector;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects when a process starts to read a notify pipe. After a pipe has been opened or closed, it
 * scans /proc for the pipe's readers, at most once a second, and passes them to the {@link
 * NotifyPipeWriter}.
 *
 * <p>A scan may take some milliseconds, so it runs on the thread {@code sluice-pipes}, which starts
 * when {@link NotifyFifos} adds the first pipe.
 */
final class PipeReaderWatch implements AutoCloseable {
  /**
   * The delay between an open or close and the scan. Some processes open a pipe only briefly, and a
   * new reader may follow right after the old one.
   */
  private static final long SCAN_DELAY_NANOS = 50_000_000L;

  private static final long MIN_SCAN_INTERVAL_NANOS = 1_000_000_000L;

  private @Nullable EventLoop loop;
  private final Map<NotifyPipeWriter, Watched> watched = new HashMap<>();

  private static final class Watched {
    final PipeReaderDetector readers;
    final EventLoop.Watch watch;
    final EventLoop.Timer timer;
    long lastScanNanos;

    Watched(EventLoop loop, NotifyPipeWriter pipe, PipeReaderDetector readers) {
      this.readers = readers;
      this.lastScanNanos = loop.nowNanos() - MIN_SCAN_INTERVAL_NANOS;
      this.timer =
          loop.timer(() -> {
            lastScanNanos = loop.nowNanos();
            PipeReaderDetector.ScanResult scan = readers.scan();
            pipe.onReadersScanned(scan.reading(), scan.living());
          });
      this.watch =
          loop.watch(
              readers.fd(),
              EventLoop.READ,
              _ -> {
                if (readers.changed() && !timer.armed()) {
                  timer.at(
                      Math.max(
                          loop.nowNanos() + SCAN_DELAY_NANOS,
                          lastScanNanos + MIN_SCAN_INTERVAL_NANOS));
                }
              });
      // Scan once at the start, because a process may already have the pipe open.
      timer.after(SCAN_DELAY_NANOS);
    }

    void end() {
      timer.cancel();
      watch.close();
      readers.close();
    }
  }

  /**
   * Starts watching a pipe, and reports its readers to its writer.
   *
   * @throws SyscallException if the pipe cannot be watched
   */
  void add(NotifyPipeWriter pipe) {
    EventLoop currentLoop = loop;
    if (currentLoop == null) {
      EventLoop opened = EventLoop.open("pipes").accessingFiles();
      currentLoop = opened;
      loop = currentLoop;
      Thread _ = Thread.ofPlatform().name("sluice-pipes").daemon().start(() -> run(opened));
    }
    EventLoop running = currentLoop;
    PipeReaderDetector readers = PipeReaderDetector.of(pipe.path());
    running.execute(() -> watched.put(pipe, new Watched(running, pipe, readers)));
  }

  private void run(EventLoop currentLoop) {
    try {
      currentLoop.runSupervised();
    } finally {
      watched.values().forEach(entry -> entry.readers.close());
      currentLoop.close();
    }
  }

  /** Stops watching a pipe. */
  void remove(NotifyPipeWriter pipe) {
    EventLoop currentLoop = loop;
    if (currentLoop != null) {
      currentLoop.execute(() -> {
        Watched entry = watched.remove(pipe);
        if (entry != null) {
          entry.end();
        }
      });
    }
  }

  @Override
  public void close() {
    EventLoop currentLoop = loop;
    if (currentLoop != null) {
      loop = null;
      currentLoop.stop();
    }
  }
}
