package dev.sluice.daemon.connectionlog;

import dev.sluice.api.ApiJson;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.trace.LogLines.Line;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.ServiceTable;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Takes logged connections from the data plane in batches, and appends each one to the log file of
 * its service. The lines also go to {@link RecentLineBuffer}, for clients that follow the log.
 *
 * <p>The thread of {@link ConnectionLog} calls {@link #writePending} periodically and is the only
 * writer. Any thread may read the counters and the problems.
 */
final class ConnectionLogWriter {
  private static final int BATCH_SIZE = 1_000;

  /** Limits the CPU time and the disk space that a flood of connections can consume. */
  private static final int MAX_BATCHES_PER_POLL = 20;

  final RecentLineBuffer recent = new RecentLineBuffer();
  final AtomicLong written = new AtomicLong();
  final AtomicLong unwritten = new AtomicLong();

  private final IntFunction<List<LoggedConnection>> source;
  private final Supplier<ServiceTable> tableSupplier;
  private final LongSupplier nanoClock;
  private ServiceTable table = ServiceTable.empty();
  private volatile Map<Path, ConnectionLogFile> files = Map.of();

  /**
   * The log file of each service. Services of earlier tables stay in the map, because the plane
   * keeps logging them until it has applied the next table.
   */
  private final Map<VirtualServer.Key, ConnectionLogFile> filesByService = new HashMap<>();

  /**
   * Creates a writer.
   *
   * @param source takes up to the given number of connections from the plane
   * @param tableSupplier supplies the newest service table, which is available here before the
   *     plane applies it
   */
  ConnectionLogWriter(
      IntFunction<List<LoggedConnection>> source,
      Supplier<ServiceTable> tableSupplier,
      LongSupplier nanoClock) {
    this.source = source;
    this.tableSupplier = tableSupplier;
    this.nanoClock = nanoClock;
  }

  /** Writes the connections that the plane has logged since the last call. */
  void writePending() {
    for (int i = 0; i < MAX_BATCHES_PER_POLL; i++) {
      List<LoggedConnection> batch = source.apply(BATCH_SIZE);
      updateFiles(tableSupplier.get());
      if (!batch.isEmpty()) {
        write(batch);
      }
      if (batch.size() < BATCH_SIZE) {
        break;
      }
    }
    files.values().forEach(file -> file.probe(nanoClock.getAsLong()));
  }

  @SuppressWarnings("ReferenceEquality") // comparing 10,000 services costs more than an update
  private void updateFiles(ServiceTable next) {
    if (next == table) {
      return;
    }
    table = next;
    Map<Path, ConnectionLogFile> previousFiles = files;
    Map<Path, ConnectionLogFile> nextFiles = new HashMap<>();
    for (ServiceTable.Service service : next.services()) {
      Path path = service.features().connectionLog();
      if (path != null) {
        filesByService.put(
            service.key(),
            nextFiles.computeIfAbsent(
                path, _ -> previousFiles.getOrDefault(path, new ConnectionLogFile(path))));
      }
    }
    files = nextFiles;
  }

  private void write(List<LoggedConnection> batch) {
    long now = nanoClock.getAsLong();
    var format = new LogLineFormatter(Instant.now(), now);
    Map<ConnectionLogFile, List<Line>> byFile = new HashMap<>();
    List<Line> lines = new ArrayList<>(batch.size());
    int lost = 0;
    for (LoggedConnection connection : batch) {
      ConnectionLogFile file = filesByService.get(connection.service());
      if (file == null) {
        lost++; // The service's log was removed from the configuration while no daemon was running.
        continue;
      }
      Line line = format.format(connection);
      lines.add(line);
      byFile.computeIfAbsent(file, _ -> new ArrayList<>()).add(line);
    }
    recent.add(lines);
    for (Map.Entry<ConnectionLogFile, List<Line>> entry : byFile.entrySet()) {
      lost += entry.getKey().append(ApiJson.toJsonLines(Line.class, entry.getValue()), now);
    }
    written.addAndGet(batch.size() - lost);
    unwritten.addAndGet(lost);
  }

  /** Returns the problems of the log files. Any thread may call this method. */
  List<Problem> problems() {
    long now = nanoClock.getAsLong();
    return files.values().stream().map(file -> file.problem(now)).filter(Objects::nonNull).toList();
  }
}
