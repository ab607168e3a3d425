package dev.sluice.daemon.connectionlog;

import dev.sluice.api.Api;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.trace.LogLines.Line;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.ServiceTable;
import java.nio.charset.StandardCharsets;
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
  private Map<VirtualServer.Key, LogFile> byService = Map.of();

  /** Those of earlier tables, until the plane has nothing left of their time. */
  private final Map<VirtualServer.Key, LogFile> former = new HashMap<>();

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
      boolean settled = !follow(tables.get());
      if (!batch.isEmpty()) {
        write(batch);
      }
      if (batch.size() < BATCH) {
        if (settled) {
          former.clear();
        }
        break;
      }
    }
    files.values().forEach(file -> file.probe(nanos.getAsLong()));
  }

  /** Whether the table is a new one. */
  @SuppressWarnings("ReferenceEquality") // comparing 10,000 services would cost more than a change
  private boolean follow(ServiceTable next) {
    if (next == table) {
      return false;
    }
    table = next;
    Map<Path, LogFile> before = files;
    Map<Path, LogFile> named = new HashMap<>();
    former.putAll(byService);
    byService = new HashMap<>();
    for (ServiceTable.Service service : next.services()) {
      Path path = service.features().connectionLog();
      if (path != null) {
        byService.put(
            service.key(),
            named.computeIfAbsent(path, _ -> before.getOrDefault(path, new LogFile(path))));
      }
    }
    files = named;
    return true;
  }

  private void write(List<LoggedConnection> batch) {
    long now = nanos.getAsLong();
    var format = new LineFormat(Instant.now(), now);
    Map<LogFile, StringBuilder> texts = new HashMap<>();
    List<Line> lines = new ArrayList<>(batch.size());
    int lost = 0;
    for (LoggedConnection connection : batch) {
      LogFile file = byService.getOrDefault(connection.service(), former.get(connection.service()));
      if (file == null) {
        lost++; // the service has lost its log while no daemon ran
        continue;
      }
      Line line = format.of(connection);
      lines.add(line);
      texts.computeIfAbsent(file, _ -> new StringBuilder()).append(Api.toJson(line)).append('\n');
    }
    recent.add(lines);
    for (Map.Entry<LogFile, StringBuilder> text : texts.entrySet()) {
      byte[] bytes = text.getValue().toString().getBytes(StandardCharsets.ISO_8859_1);
      lost += text.getKey().append(bytes, now);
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
