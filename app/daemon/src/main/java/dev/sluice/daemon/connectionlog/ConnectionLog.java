package dev.sluice.daemon.connectionlog;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.request.Request;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.lvs.InspectedPlane;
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
 * {@code connection_log}. Its thread begins with the first logged service and polls the plane, so
 * that packets wake nobody, and a disk that hangs stops nothing else.
 */
public final class ConnectionLog {
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** The longest that a stop waits for the disk. */
  private static final Duration LAST_ROUND = Duration.ofMillis(500);

  private final Supplier<? extends @Nullable InspectedPlane> plane;
  private final Supplier<ServiceTable> table;
  private final LongSupplier nanos;
  private final AtomicLong overflow = new AtomicLong();
  private final RecentLoss recentOverflow = new RecentLoss();
  private volatile @Nullable Running running;
  private volatile boolean wanted;
  private volatile boolean closed;

  private record Running(LineWriter writer, Thread thread) {}

  /**
   * Nothing runs yet.
   *
   * @param table the plane's last one; both suppliers are asked from any thread
   */
  public ConnectionLog(
      Supplier<? extends @Nullable InspectedPlane> plane,
      Supplier<ServiceTable> table,
      LongSupplier nanos) {
    this.plane = plane;
    this.table = table;
    this.nanos = nanos;
  }

  /** A plane that can log has got a table; on the core thread. */
  public void onTable() {
    wanted = table.get().services().stream().anyMatch(s -> s.features().connectionLog() != null);
    if (wanted && running == null && !closed) {
      var writer = new LineWriter(this::take, table, nanos);
      running =
          new Running(writer, Supervisor.start("sluice-connlog", () -> closed, () -> run(writer)));
    }
  }

  private List<LoggedConnection> take(int most) {
    InspectedPlane from = plane.get();
    return from == null ? List.of() : from.takeLoggedConnections(most);
  }

  private void run(LineWriter writer) {
    while (!closed) {
      writer.round();
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    writer.round();
  }

  /** Collects the plane's losses, also while the disk hangs; once a second, on the core thread. */
  public void tick() {
    InspectedPlane from = running == null ? null : plane.get();
    if (from != null) {
      long lost = from.takeLogOverflow();
      overflow.addAndGet(lost);
      recentOverflow.add(lost, nanos.getAsLong());
    }
  }

  /** Files that cannot be opened, and the losses of the last minute. */
  public List<Problem> problems() {
    Running now = running;
    if (now == null) {
      return List.of();
    }
    List<Problem> all = new ArrayList<>(now.writer.problems());
    long lost = recentOverflow.lines(nanos.getAsLong());
    if (lost > 0) {
      all.add(
          ProblemCode.CONNECTION_LOG_INCOMPLETE.of(
              Subject.of(Subject.Kind.SETTING, "connection_log"),
              new Diagnosis(
                  "the connection log has lost "
                      + RecentLoss.text(lost)
                      + ": connections came faster than they were written",
                  "use syn_proxy or max_new_connections against a flood, or a faster disk")));
    }
    return all;
  }

  /** Writes nothing until a service has been logged. */
  public void writeMetrics(OutputStream out) throws IOException {
    Running now = running;
    if (now != null) {
      new ConnectionLogMetrics(now.writer.written.get(), overflow.get(), now.writer.unwritten.get())
          .write(out);
    }
  }

  /** The next lines; waits on the caller's thread. */
  public Answer answer(Request.FollowLog question) {
    Running now = running;
    if (now == null || !wanted) {
      return Answer.of(
          new Failure(
              "no service is logged: that needs 'connection_log FILE' in a virtual_server, and a"
                  + " running eBPF plane; 'sluice status' shows the plane"));
    }
    Duration patience = Duration.ofSeconds(question.seconds());
    return Answer.of(now.writer.recent.after(question.since(), patience));
  }

  /** Writes the last lines; call it while the plane is still there. */
  public void close() {
    closed = true;
    Running now = running;
    if (now != null) {
      LockSupport.unpark(now.thread);
      try {
        boolean _ = now.thread.join(LAST_ROUND);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
