package dev.sluice.daemon.connectionlog;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.request.Request;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Wording;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.lvs.InspectablePlane;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.metrics.ConnectionLogMetrics;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code connection_log}, which writes one line of JSON to a file for each new
 * connection of a service.
 *
 * <p>The eBPF data plane buffers the connections to be logged. A dedicated thread, started when the
 * first service has a log, polls that buffer and writes the lines with a {@link
 * ConnectionLogWriter}. Because the thread polls, packets never have to wake a thread, and a disk
 * that hangs blocks nothing else.
 *
 * <p>The core thread calls {@link #onTable} and {@link #tick}. Any thread may read the problems and
 * the metrics, or follow the log.
 */
public final class ConnectionLog {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** How long {@link #close} waits for the last lines to be written. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

  private final Supplier<? extends @Nullable InspectablePlane> plane;
  private final Supplier<ServiceTable> table;
  private final LongSupplier nanoClock;

  /** The number of connections that the plane could not log because its buffer was full. */
  private final AtomicLong overflowCount = new AtomicLong();

  private final LostLogLineCounter recentOverflow = new LostLogLineCounter();
  private volatile @Nullable Running running;
  private volatile boolean enabled;
  private volatile boolean closed;

  private record Running(ConnectionLogWriter writer, Thread thread) {}

  /**
   * Creates the log without starting its thread. Both suppliers are called from any thread.
   *
   * @param table supplies the service table that the plane was given last
   */
  public ConnectionLog(
      Supplier<? extends @Nullable InspectablePlane> plane,
      Supplier<ServiceTable> table,
      LongSupplier nanoClock) {
    this.plane = plane;
    this.table = table;
    this.nanoClock = nanoClock;
  }

  /**
   * Starts the writer thread if a service in the plane's new table has a log. The core thread calls
   * this method, and only for a plane that supports logging.
   */
  public void onTable() {
    enabled = table.get().services().stream().anyMatch(s -> s.features().connectionLog() != null);
    if (enabled && running == null && !closed) {
      var writer = new ConnectionLogWriter(this::takeFromPlane, table, nanoClock);
      running =
          new Running(
              writer, ThreadSupervisor.start("sluice-connlog", () -> closed, () -> run(writer)));
    }
  }

  private List<LoggedConnection> takeFromPlane(int maxCount) {
    InspectablePlane currentPlane = plane.get();
    return currentPlane == null ? List.of() : currentPlane.takeLoggedConnections(maxCount);
  }

  private void run(ConnectionLogWriter writer) {
    while (!closed) {
      writer.writePending();
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    writer.writePending();
  }

  /**
   * Collects the count of connections that overflowed the plane's buffer. The core thread calls
   * this method once a second, so losses are counted even while the writer thread hangs on the
   * disk.
   */
  public void tick() {
    InspectablePlane currentPlane = running == null ? null : plane.get();
    if (currentPlane != null) {
      long lost = currentPlane.takeLogOverflow();
      overflowCount.addAndGet(lost);
      recentOverflow.add(lost, nanoClock.getAsLong());
    }
  }

  /**
   * Returns a problem for each file that cannot be opened, and for lines that were lost in the last
   * minute.
   */
  public List<Problem> problems() {
    Running current = running;
    if (current == null) {
      return List.of();
    }
    List<Problem> all = new ArrayList<>(current.writer.problems());
    long lost = recentOverflow.lines(nanoClock.getAsLong());
    if (lost > 0) {
      all.add(
          ProblemCode.CONNECTION_LOG_INCOMPLETE.of(
              Subject.of(Subject.Kind.SETTING, "connection_log"),
              new Diagnosis(
                  "the connection log has lost "
                      + Wording.count(lost, "line")
                      + ": connections came faster than they were written",
                  "use syn_proxy or max_new_connections against a flood, or a faster disk")));
    }
    return all;
  }

  /** Writes the log's metrics, or nothing if no service has had a log yet. */
  public void writeMetrics(OutputStream out) throws IOException {
    Running current = running;
    if (current != null) {
      new ConnectionLogMetrics(
              current.writer.written.get(), overflowCount.get(), current.writer.unwritten.get())
          .write(out);
    }
  }

  /**
   * Returns the next lines to a client that follows the log. Blocks the calling thread until there
   * is a line or the request's timeout expires.
   */
  public Answer follow(Request.FollowLog request) {
    Running current = running;
    if (current == null || !enabled) {
      return Answer.of(
          new Failure(
              "no service is logged: that needs 'connection_log FILE' in a virtual_server, and a"
                  + " running eBPF plane; 'sluice status' shows the plane"));
    }
    Duration timeout = Duration.ofSeconds(request.seconds());
    return Answer.of(current.writer.recent.awaitAfter(request.since(), timeout));
  }

  /** Writes the last lines and stops the thread. Call this method before the plane is closed. */
  public void close() {
    closed = true;
    Running current = running;
    if (current != null) {
      LockSupport.unpark(current.thread);
      try {
        boolean _ = current.thread.join(CLOSE_TIMEOUT);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
