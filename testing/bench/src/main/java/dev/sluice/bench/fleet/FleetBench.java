package dev.sluice.bench.fleet;

import static dev.sluice.bench.fleet.FleetLayout.DIRECTORS;
import static dev.sluice.bench.fleet.FleetLayout.PER_SITE;
import static dev.sluice.bench.fleet.FleetLayout.PORT;
import static dev.sluice.bench.fleet.FleetLayout.VIP;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.lab.DeviceCounters;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.sync.key.KeyRotation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark {@code fleet}: one real daemon in ten sites of four directors, of which the other
 * 39 are {@link LightPeer}s in this process. All directors of a fleet do the same work, so the
 * daemon stands for each of them. Needs root.
 */
public final class FleetBench implements AutoCloseable {
  /** The new connections a second in the whole fleet. */
  private static final List<Integer> RATES = List.of(0, 4_000, 40_000);

  private static final int CLIENT_ADDRESSES = 65_536;

  private final BenchRun run;
  private final Lab lab = Lab.open();
  private final VirtualSwitch lan = lab.segment("lan");
  private final Path key = lab.folder("keys").resolve("sync.key");
  private final LabDirector daemon;
  private final List<LightPeer> peers = new ArrayList<>();
  private @Nullable SyntheticClients clients;

  /** The counters of the daemon, and of the peers' switch ports, which carry only sync. */
  private record Sample(
      long nanos,
      double cpuSeconds,
      double syncSeconds,
      double coreSeconds,
      long bytesIn,
      long bytesOut) {}

  private FleetBench(BenchRun run) {
    this.run = run;
    daemon = LabDirector.sluice(join(0), run.launcher(), FleetLayout.file(key));
  }

  /** Prints the figures. */
  public static void run(BenchRun run) {
    try (var bench = new FleetBench(run)) {
      bench.measureStart(run.fullOrQuick(400_000, 100_000));
      bench.measureRates();
      bench.measureEvents();
    } catch (Exception e) {
      throw new IllegalStateException("the measurement failed: " + e.getMessage(), e);
    }
  }

  private LabHost join(int director) {
    return lan.join(lab.host(FleetLayout.name(director)), FleetLayout.address(director) + "/8");
  }

  private void startServers() {
    LabHost servers = lan.join(lab.host("servers"), FleetLayout.server(0) + "/8");
    for (int i = 1; i < DIRECTORS; i++) {
      servers.address("eth0", FleetLayout.server(i) + "/8");
    }
    // The servers accept checks and probes, and drop the clients' packets before TCP sees them.
    servers.hideVip(VIP);
    servers.ip("rule", "add", "pref", "1", "from", SyntheticClients.NETWORK, "blackhole");
    servers.ip("rule", "add", "pref", "2", "lookup", "local");
    servers.ip("rule", "del", "pref", "0");
    var _ = EchoServer.start(servers, PORT);
  }

  private void measureStart(int idleConnections) throws Exception {
    KeyRotation.create(key);
    startServers();
    for (int i = 1; i < DIRECTORS; i++) {
      peers.add(new LightPeer(join(i), i, idleConnections));
      peers.getLast().start(key);
    }
    long begin = System.nanoTime();
    daemon.start();
    try (Table table =
        run.table(
            "a start with %,d connections".formatted(idleConnections),
            "s",
            "CPU, s",
            "in, MB",
            "out, MB")) {
      awaitInSync(peers.subList(0, PER_SITE - 1));
      printStart(table, "in sync with its site", begin);
      awaitInSync(peers);
      printStart(table, "in sync with all", begin);
      BenchRun.sleep(Duration.ofSeconds(10));
      printStart(table, "10 s later", begin);
    }
  }

  private void awaitInSync(List<LightPeer> wanted) {
    lab.await("the peers to be in sync", () -> wanted.stream().allMatch(LightPeer::isInSync));
  }

  private void printStart(Table table, String name, long begin) {
    Sample now = sample();
    table.row(
        name, (now.nanos - begin) / 1e9, now.cpuSeconds, now.bytesIn / 1e6, now.bytesOut / 1e6);
  }

  private Sample sample() {
    long nanos = System.nanoTime();
    double cpuSeconds = CpuUsage.of(daemon.process()).seconds();
    List<DeviceCounters> ports = peers.stream().map(peer -> lan.counters(peer.host)).toList();
    return new Sample(
        nanos,
        cpuSeconds,
        CpuUsage.ofThreads(daemon.process(), "sluice-sync").seconds(),
        CpuUsage.ofThreads(daemon.process(), "sluice-core").seconds(),
        ports.stream().mapToLong(DeviceCounters::txBytes).sum(),
        ports.stream().mapToLong(DeviceCounters::rxBytes).sum());
  }

  private void measureRates() {
    try (Table table =
        run.table(
            "new connections a second, in all sites",
            "CPU, %",
            "of it in sync threads",
            "in the core thread",
            "resident, MB",
            "in, Mbit/s",
            "out, Mbit/s",
            "longest lag, ms",
            "open connections")) {
      for (int rate : RATES) {
        if (run.includes(Integer.toString(rate))) {
          measureRate(table, rate);
        }
      }
    }
  }

  private void measureRate(Table table, int rate) {
    stopClients();
    peers.forEach(peer -> peer.store.setRate(rate / DIRECTORS));
    if (rate > 0) {
      var load = new Load(Kind.SHORT_TCP, PORT, rate / DIRECTORS, Long.MAX_VALUE, CLIENT_ADDRESSES);
      clients = new SyntheticClients(lan, List.of(daemon), VIP, load);
      BenchRun.sleep(run.seconds(FleetLayout.FIN_SECONDS + 3, 5));
    }
    Sample before = sample();
    double lag = 0;
    for (int i = 0; i < run.fullOrQuick(10, 5); i++) {
      BenchRun.sleep(Duration.ofSeconds(1));
      lag = peers.stream().mapToDouble(LightPeer::lagMillis).reduce(lag, Math::max);
    }
    Sample after = sample();
    double seconds = (after.nanos - before.nanos) / 1e9;
    table.row(
        rate,
        100 * (after.cpuSeconds - before.cpuSeconds) / seconds,
        100 * (after.syncSeconds - before.syncSeconds) / seconds,
        100 * (after.coreSeconds - before.coreSeconds) / seconds,
        Footprint.of(daemon.process()).resident(),
        (after.bytesIn - before.bytesIn) * 8 / 1e6 / seconds,
        (after.bytesOut - before.bytesOut) * 8 / 1e6 / seconds,
        lag,
        daemon.connections());
  }

  private void measureEvents() {
    try (Table table = run.figures("under the last load, ms")) {
      List<Double> drains = new ArrayList<>();
      for (int i = 0; i < run.fullOrQuick(5, 2); i++) {
        drains.add(millisUntilKnown("drain"));
        var _ = millisUntilKnown("undrain");
      }
      table.row("from the request of `drain server` until all peers have it", Spread.of(drains));
      table.row(
          "from a site's loss until `status` shows it", Spread.of(List.of(millisUntilLost())));
    }
  }

  private double millisUntilKnown(String verb) {
    // The peers' confirmations of the previous command change the summary once more.
    BenchRun.sleep(Duration.ofMillis(500));
    peers.forEach(LightPeer::watchOverrides);
    long begin = System.nanoTime();
    var _ =
        daemon.send(
            "{\"verb\":\"change-services\",\"services\":{\"changes\":[{\"operation\":\"%s\",\"real\":\"%s\"}]}}"
                .formatted(verb, FleetLayout.server(0)));
    lab.await(
        "the peers to have the change",
        () -> peers.stream().allMatch(peer -> peer.overridesChangedNanos() != 0));
    return (peers.stream().mapToLong(LightPeer::overridesChangedNanos).max().orElseThrow() - begin)
        / 1e6;
  }

  private double millisUntilLost() {
    peers.subList(peers.size() - PER_SITE, peers.size()).forEach(peer -> lan.isolate(peer.host));
    return BenchRun.millis(() -> lab.await("the site to be lost", () -> peersDown() == PER_SITE));
  }

  private long peersDown() {
    return daemon.query("status").get("peers").items().stream()
        .filter(peer -> peer.get("taking").get("state").text().equals("apart"))
        .count();
  }

  private void stopClients() {
    if (clients != null) {
      clients.close();
      clients = null;
    }
  }

  @Override
  public void close() {
    stopClients();
    peers.forEach(LightPeer::close);
    lab.close();
  }
}
