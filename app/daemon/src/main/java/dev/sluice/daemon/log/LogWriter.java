package dev.sluice.daemon.log;

import dev.sluice.config.TextSanitizer;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The asynchronous writer behind the process's log. It queues lines from any thread without
 * blocking, and passes them to a {@link LogSink} on its own thread, so that a stalled terminal or
 * disk never stalls the VRRP loop.
 *
 * <p>When the queue is full, lines are dropped and counted. A warning with the count is written as
 * soon as the queue has drained enough. {@link SluiceLoggerFinder} feeds the writer, and {@link
 * LoggingSetup} configures it.
 */
public final class LogWriter {
  /**
   * The queue is this large because ten thousand services may log their start, or their failure, at
   * the same moment.
   */
  private static final int CAPACITY = 65_536;

  /**
   * The limit for lines below warning level. The last quarter of the queue is reserved for warnings
   * and errors.
   */
  private static final int INFO_CAPACITY = CAPACITY / 4 * 3;

  private static final int RECENT_LINES = 2_000;

  /** Longer lines are cut in the memory of recent lines, so that its size is bounded. */
  private static final int MAX_RECENT_LINE_CHARS = 4_000;

  private static final LogWriter INSTANCE = new LogWriter();

  private final BlockingQueue<Item> queue = new LinkedBlockingQueue<>(CAPACITY);

  /** The newest lines, for a bug report. It is its own lock, which no caller of the log takes. */
  private final ArrayDeque<Line> recent = new ArrayDeque<>();

  private final AtomicLong lostCount = new AtomicLong();
  private volatile LogSink sink = new StderrSink(System.getenv("JOURNAL_STREAM") != null);
  private volatile System.Logger.Level threshold = System.Logger.Level.INFO;

  private LogWriter() {
    // The supervisor restarts run() after a failure. The lambda is its "stopped" test, which is
    // never true, because the writer runs until the process exits.
    ThreadSupervisor.start("sluice-log", () -> false, this::run);
  }

  /** An entry of the queue: a line, or a marker for which {@link LogWriter#flush} waits. */
  sealed interface Item {}

  /**
   * A queued log line. Its text is sanitized, so that it cannot control a terminal that displays
   * the log. Continuation lines are indented, so that they cannot be mistaken for separate entries.
   */
  record Line(long epochMillis, System.Logger.Level level, String name, String text)
      implements Item {
    Line {
      text = TextSanitizer.lines(text);
      text = text.indexOf('\n') < 0 ? text : text.replaceAll("\n(?=\\S)", "\n  ");
    }
  }

  private record Marker(CountDownLatch reached) implements Item {}

  /** Returns the process's only writer. */
  public static LogWriter instance() {
    return INSTANCE;
  }

  /** Sets the lowest level that is logged. */
  public void threshold(System.Logger.Level level) {
    threshold = level;
  }

  /** Sets the destination of all further lines. */
  void sink(LogSink next) {
    sink = next;
  }

  boolean isEnabled(System.Logger.Level level) {
    return level != System.Logger.Level.OFF && level.getSeverity() >= threshold.getSeverity();
  }

  void offer(Line line) {
    boolean info = line.level().getSeverity() < System.Logger.Level.WARNING.getSeverity();
    if ((info && queue.size() >= INFO_CAPACITY) || !queue.offer(line)) {
      lostCount.incrementAndGet();
    }
  }

  /** Waits until the lines queued so far have been written, or the timeout expires. */
  public void flush(long timeoutMillis) {
    var marker = new Marker(new CountDownLatch(1));
    try {
      if (!queue.offer(marker, timeoutMillis, TimeUnit.MILLISECONDS)
          || !marker.reached().await(timeoutMillis, TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the newest lines, oldest first, including those that wait for a stalled sink. */
  List<Line> recentLines() {
    List<Line> lines;
    synchronized (recent) {
      lines = new ArrayList<>(recent);
    }
    for (Item item : queue) {
      if (item instanceof Line line) {
        lines.add(shortened(line));
      }
    }
    return lines.subList(Math.max(0, lines.size() - RECENT_LINES), lines.size());
  }

  private void remember(Line line) {
    synchronized (recent) {
      if (recent.size() == RECENT_LINES) {
        recent.removeFirst();
      }
      recent.addLast(shortened(line));
    }
  }

  private static Line shortened(Line line) {
    return line.text().length() <= MAX_RECENT_LINE_CHARS
        ? line
        : new Line(
            line.epochMillis(),
            line.level(),
            line.name(),
            line.text().substring(0, MAX_RECENT_LINE_CHARS) + "…");
  }

  private void run() {
    try (var watch = StallMonitor.watch("writing the log", StallMonitor.Kind.IO)) {
      while (true) {
        watch.idle();
        Item next = queue.take();
        watch.dueAt(System.nanoTime());
        switch (next) {
          case Line line -> write(line);
          case Marker marker -> marker.reached().countDown();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Writes a line, followed by a warning if lines were lost. If the sink throws anything, even an
   * {@link Error}, the line is counted as lost, and the writer continues with the next line.
   */
  private void write(Line line) {
    long missing = 0;
    try {
      remember(line);
      sink.write(line);
      missing = queue.size() > CAPACITY / 2 ? 0 : lostCount.getAndSet(0);
      if (missing > 0) {
        sink.write(
            new Line(
                System.currentTimeMillis(),
                System.Logger.Level.WARNING,
                LogWriter.class.getName(),
                (missing == 1 ? "a log line was lost" : missing + " log lines were lost")
                    + ": the log's reader is too slow, or failed"));
      }
    } catch (Throwable _) {
      lostCount.addAndGet(Math.max(1, missing));
    }
  }
}
