package dev.sluice.daemon.connectionlog;

import dev.sluice.api.Api;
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

/** Moves connections from the plane to the files of their services. One thread writes. */
final class LineWriter {
  private static final int BATCH = 1_000;

  /** Limits the processor time and the disk space that a flood can take. */
  private static final int BATCHES_A_ROUND = 20;

  final RecentLines recent = new RecentLines();
  final AtomicLong written = new AtomicLong();
  final AtomicLong unwritten = new AtomicLong();

  private final IntFunction<List<LoggedConnection>> source;
  private final Supplier<ServiceTable> tables;
  private final LongSupplier nanos;
  private ServiceTable table = ServiceTable.empty();
  private volatile Map<Path, LogFile> files = Map.of();

  /** Also those of earlier tables: the plane logs them until it has applied the next one. */
  private final Map<VirtualServer.Key, LogFile> byService = new HashMap<>();

  /**
   * @param source gives at most so many connections
   * @param tables a table is here before the plane gets it
   */
  LineWriter(
      IntFunction<List<LoggedConnection>> source,
      Supplier<ServiceTable> tables,
      LongSupplier nanos) {
    this.source = source;
    this.tables = tables;
    this.nanos = nanos;
  }

  /** Writes what has come since the last round. */
  void round() {
    for (int i = 0; i < BATCHES_A_ROUND; i++) {
      List<LoggedConnection> batch = source.apply(BATCH);
      follow(tables.get());
      if (!batch.isEmpty()) {
        write(batch);
      }
      if (batch.size() < BATCH) {
        break;
      }
    }
    files.values().forEach(file -> file.probe(nanos.getAsLong()));
  }

  @SuppressWarnings("ReferenceEquality") // comparing 10,000 services would cost more than a change
  private void follow(ServiceTable next) {
    if (next == table) {
      return;
    }
    table = next;
    Map<Path, LogFile> before = files;
    Map<Path, LogFile> named = new HashMap<>();
    for (ServiceTable.Service service : next.services()) {
      Path path = service.features().connectionLog();
      if (path != null) {
        byService.put(
            service.key(),
            named.computeIfAbsent(path, _ -> before.getOrDefault(path, new LogFile(path))));
      }
    }
    files = named;
  }

  private void write(List<LoggedConnection> batch) {
    long now = nanos.getAsLong();
    var format = new LineFormat(Instant.now(), now);
    Map<LogFile, List<Line>> byFile = new HashMap<>();
    List<Line> lines = new ArrayList<>(batch.size());
    int lost = 0;
    for (LoggedConnection connection : batch) {
      LogFile file = byService.get(connection.service());
      if (file == null) {
        lost++; // the service has lost its log while no daemon ran
        continue;
      }
      Line line = format.of(connection);
      lines.add(line);
      byFile.computeIfAbsent(file, _ -> new ArrayList<>()).add(line);
    }
    recent.add(lines);
    for (Map.Entry<LogFile, List<Line>> part : byFile.entrySet()) {
      lost += part.getKey().append(Api.toJsonLines(Line.class, part.getValue()), now);
    }
    written.addAndGet(batch.size() - lost);
    unwritten.addAndGet(lost);
  }

  /** Those of the files; for any thread. */
  List<Problem> problems() {
    long now = nanos.getAsLong();
    return files.values().stream().map(file -> file.problem(now)).filter(Objects::nonNull).toList();
  }
}
