package dev.sluice.daemon.connectionlog;

import static dev.sluice.api.problem.ProblemCode.CONNECTION_LOG_INCOMPLETE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.api.trace.LogLines;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.InspectablePlane;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.ServiceTable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of the connection log, and what is reported when lines do not reach them. */
class ConnectionLogWriterTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final ArrayDeque<LoggedConnection> ring = new ArrayDeque<>();
  private final AtomicLong nanos = new AtomicLong();
  private ServiceTable table = ServiceTable.empty();
  private final ConnectionLogWriter writer =
      new ConnectionLogWriter(this::take, () -> table, nanos::get);

  @TempDir Path folder;

  private List<LoggedConnection> take(int most) {
    List<LoggedConnection> taken = new ArrayList<>();
    while (taken.size() < most && !ring.isEmpty()) {
      taken.add(ring.remove());
    }
    return taken;
  }

  private static VirtualServer.Key service(int number) {
    return new VirtualServer.Key(InetAddress.ofLiteral("2001:db8::10"), 80 + number, Protocol.TCP);
  }

  /** The services 0, 1, … have these files. */
  private void logTo(Path... files) {
    table =
        new ServiceTable(
            IntStream.range(0, files.length)
                .mapToObj(i ->
                    new ServiceTable.Service(
                            service(i),
                            ServiceTable.Scheduling.of("rr"),
                            ServiceTable.Persistence.NONE,
                            ServiceTable.Features.NONE,
                            List.of())
                        .withFeatures(ServiceTable.Features.NONE.withConnectionLog(files[i])))
                .toList());
  }

  private static InetSocketAddress at(String address, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(address), port);
  }

  private static LoggedConnection connection(int service) {
    return new LoggedConnection(
        0,
        service(service),
        Protocol.TCP,
        at("2001:db8:c::7", 51324),
        at("2001:db8::10", 80 + service),
        at("10.0.0.100", 1031),
        at("10.0.0.21", 8080),
        at("10.0.0.22", 8080));
  }

  private void connect(int service, int clients) {
    IntStream.range(0, clients).forEach(_ -> ring.add(connection(service)));
  }

  @Test
  void aLineHasTheTimeOfItsPacket() {
    var format = new LogLineFormatter(Instant.parse("2026-03-02T09:15:07Z"), MINUTE);
    assertThat(format.format(connection(0)).time()).isEqualTo("2026-03-02T09:14:07.000Z");
  }

  @Test
  void eachServiceGetsItsFileAlsoWhileThePlaneIsSlowToRemoveIt() throws IOException {
    Path shared = folder.resolve("new/shared");
    Path own = folder.resolve("own");
    logTo(shared, shared, own);
    writer.writePending();
    assertThat(own).isEmptyFile();
    assertThat(Files.getPosixFilePermissions(shared))
        .doesNotContain(PosixFilePermission.OTHERS_READ);
    logTo(shared, shared);
    writer.writePending();
    writer.writePending();
    IntStream.range(0, 3).forEach(service -> connect(service, 1));
    writer.writePending();
    assertThat(Files.readAllLines(shared)).hasSize(2);
    assertThat(Files.readString(own).replaceFirst("\\d{4}-[^\"]*Z", "T"))
        .isEqualTo(
            """
            {"time":"T","protocol":"tcp","client":"[2001:db8:c::7]:51324",\
            "vip":"[2001:db8::10]:82","local":"10.0.0.100:1031","server":"10.0.0.21:8080",\
            "redispatched_from":"10.0.0.22:8080"}
            """);
    assertThat(writer.written).hasValue(3);
  }

  @Test
  void aRenamedFileGetsNoMoreLines() throws IOException {
    Path file = folder.resolve("log");
    logTo(file);
    connect(0, 2);
    writer.writePending();
    Path rotated = Files.move(file, folder.resolve("log.1"));
    connect(0, 3);
    writer.writePending();
    assertThat(Files.readAllLines(rotated)).hasSize(2);
    assertThat(Files.readAllLines(file)).hasSize(3);
  }

  @Test
  void aTruncatedFileBeginsWithTheNextLine() throws IOException {
    Path file = folder.resolve("log");
    logTo(file);
    connect(0, 2);
    writer.writePending();
    Files.writeString(file, "");
    connect(0, 1);
    writer.writePending();
    assertThat(Files.readString(file)).startsWith("{").hasLineCount(1);
  }

  @Test
  void aLineThatACrashHasTornDoesNotSpoilTheNext() throws IOException {
    Path torn = Files.writeString(folder.resolve("torn"), "{}\n{\"ti");
    Path whole = Files.writeString(folder.resolve("whole"), "{}\n");
    logTo(torn, whole);
    connect(0, 1);
    connect(1, 1);
    writer.writePending();
    assertThat(Files.readString(torn)).startsWith("{}\n{\"ti\n{\"time\"").hasLineCount(3);
    assertThat(Files.readString(whole)).startsWith("{}\n{\"time\"").hasLineCount(2);
  }

  @Test
  void aSymbolicLinkIsReportedBeforeAnyClientAndNeverFollowed() throws IOException {
    Path target = Files.writeString(folder.resolve("other"), "kept");
    Path link = Files.createSymbolicLink(folder.resolve("log"), target);
    logTo(link);
    writer.writePending();
    var refused = ProblemLifecycle.raised(CONNECTION_LOG_INCOMPLETE, writer::problems);
    assertThat(refused.problem().summary()).contains("cannot be opened", "symbolic link");
    connect(0, 2);
    writer.writePending();
    assertThat(target).hasContent("kept");
    assertThat(writer.unwritten).hasValue(2);
    Files.delete(link);
    nanos.addAndGet(MINUTE);
    writer.writePending();
    refused.assertEnded();
  }

  @Test
  void aFullDiskLeavesWholeLinesAndCountsTheOthers() throws IOException, InterruptedException {
    Assumptions.assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", folder.toString()), "needs root");
    try {
      Path file = folder.resolve("log");
      logTo(file);
      connect(0, 1000);
      writer.writePending();
      int kept = Files.readAllLines(file).size();
      assertThat(kept).isBetween(1, 999);
      assertThat(Files.readString(file)).endsWith("}\n");
      assertThat(writer.written).hasValue(kept);
      assertThat(writer.unwritten).hasValue(1000 - kept);
      var full = ProblemLifecycle.raised(CONNECTION_LOG_INCOMPLETE, writer::problems);
      assertThat(full.problem().summary())
          .contains("has lost " + (1000 - kept) + " lines")
          .doesNotContain("again");
      Files.delete(file);
      connect(0, 1);
      writer.writePending();
      assertThat(Files.readAllLines(file)).hasSize(1);
      assertThat(writer.problems().getFirst().summary()).endsWith("being written again");
      nanos.addAndGet(MINUTE);
      full.assertEnded();
    } finally {
      assertThat(run("umount", folder.toString())).isTrue();
    }
  }

  @Test
  void theLogPausesAtTheReserveAndCountsTheLostLines() throws IOException, InterruptedException {
    Assumptions.assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=10m", "tmpfs", folder.toString()), "needs root");
    try {
      logTo(folder.resolve("log"));
      Path other = Files.write(folder.resolve("other"), new byte[9_800 << 10]);
      connect(0, 7);
      writer.writePending();
      assertThat(folder.resolve("log")).isEmptyFile();
      assertThat(writer.unwritten).hasValue(7);
      assertThat(writer.problems().getFirst().summary())
          .contains("has lost 7 lines", "less than 0.5 MB");
      Files.delete(other);
      connect(0, 1);
      writer.writePending();
      assertThat(writer.written).hasValue(1);
    } finally {
      assertThat(run("umount", folder.toString())).isTrue();
    }
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command).start().waitFor() == 0;
  }

  @Test
  void aSlowFollowerIsNotifiedOfSkippedLines() {
    logTo(folder.resolve("log"));
    long begin = writer.recent.awaitAfter(null, Duration.ZERO).last();
    connect(0, RecentLineBuffer.CAPACITY + 5);
    writer.writePending();
    LogLines slow = writer.recent.awaitAfter(begin, Duration.ZERO);
    assertThat(slow.lines()).hasSize(RecentLineBuffer.CAPACITY);
    assertThat(slow.skipped()).isEqualTo(5);
    connect(0, 1);
    writer.writePending();
    assertThat(writer.recent.awaitAfter(slow.last(), Duration.ZERO).lines()).hasSize(1);
  }

  @Test
  void anOverflowIsAMetricAndForAMinuteAProblem() throws IOException {
    var lost = new AtomicLong(7);
    var plane =
        (InspectablePlane)
            Proxy.newProxyInstance(
                InspectablePlane.class.getClassLoader(),
                new Class<?>[] {InspectablePlane.class},
                (_, method, _) ->
                    method.getName().equals("takeLogOverflow") ? lost.getAndSet(0) : List.of());
    var log = new ConnectionLog(() -> plane, () -> table, nanos::get);
    var metrics = new ByteArrayOutputStream();
    log.onTable();
    log.writeMetrics(metrics);
    assertThat(metrics.size()).as("without the keyword").isZero();
    // A folder as its file: the thread cannot create anything while the test cleans up.
    logTo(folder);
    log.onTable();
    try {
      log.tick();
      var flood =
          ProblemLifecycle.raised(
              CONNECTION_LOG_INCOMPLETE,
              () -> log.problems().stream().filter(p -> p.summary().contains("7 lines")).toList());
      log.writeMetrics(metrics);
      assertThat(metrics.toString(StandardCharsets.UTF_8))
          .contains("sluice_connection_log_lost_lines_total{reason=\"overflow\"} 7\n");
      nanos.addAndGet(MINUTE);
      log.tick();
      flood.assertEnded();
    } finally {
      log.close();
    }
  }
}
