package dev.sluice.daemon.log;

import dev.sluice.config.PlainText;
import dev.sluice.linux.thread.Supervisor;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Takes lines from any thread without ever making it wait, and hands them to a sink on its own
 * thread: the VRRP loop must not stand still because a terminal or a disk does. When the queue is
 * full, lines are lost, counted, and the loss is written as soon as there is room.
 */
public final class LogWriter {
  /** Ten thousand services that begin, or fail, say so at once. */
  private static final int CAPACITY = 65_536;

  /** The last quarter is for warnings and errors. */
  private static final int INFO_CAPACITY = CAPACITY / 4 * 3;

  private static final LogWriter INSTANCE = new LogWriter();

  private final BlockingQueue<Item> queue = new LinkedBlockingQueue<>(CAPACITY);
  private final AtomicLong lost = new AtomicLong();
  private volatile LogSink sink = new StderrSink(System.getenv("JOURNAL_STREAM") != null);
  private volatile System.Logger.Level threshold = System.Logger.Level.INFO;

  private LogWriter() {
    Supervisor.start("sluice-log", () -> false, this::run);
  }

  /** An entry of the queue. */
  sealed interface Item {}

  /**
   * One line on its way; whatever is in it, no terminal that shows the log obeys it. Continuation
   * lines are indented, so that none can pass for an entry of its own.
   */
  record Line(long epochMillis, System.Logger.Level level, String name, String text)
      implements Item {
    Line {
      text = PlainText.lines(text);
      text = text.indexOf('\n') < 0 ? text : text.replaceAll("\n(?=\\S)", "\n  ");
    }
  }

  private record Marker(CountDownLatch reached) implements Item {}

  /** The process's only writer. */
  public static LogWriter instance() {
    return INSTANCE;
  }

  /** From which level on lines are kept. */
  public void threshold(System.Logger.Level level) {
    threshold = level;
  }

  /** Sets the destination of the lines from now on. */
  void sink(LogSink next) {
    sink = next;
  }

  boolean keeps(System.Logger.Level level) {
    return level != System.Logger.Level.OFF && level.getSeverity() >= threshold.getSeverity();
  }

  void offer(Line line) {
    boolean info = line.level().getSeverity() < System.Logger.Level.WARNING.getSeverity();
    if ((info && queue.size() >= INFO_CAPACITY) || !queue.offer(line)) {
      lost.incrementAndGet();
    }
  }

  /** Waits until what was offered before has been written, at most this long. */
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

  private void run() {
    try {
      while (true) {
        switch (queue.take()) {
          case Line line -> write(line);
          case Marker marker -> marker.reached().countDown();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** A line that the sink fails at, by an error too, is lost and counted; the next one is not. */
  private void write(Line line) {
    long missing = 0;
    try {
      sink.write(line);
      missing = queue.size() > CAPACITY / 2 ? 0 : lost.getAndSet(0);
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
      lost.addAndGet(Math.max(1, missing));
    }
  }
}
