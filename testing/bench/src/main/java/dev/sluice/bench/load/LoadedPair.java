package dev.sluice.bench.load;

import static dev.sluice.bench.rig.DaemonPair.LOAD_VIP;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.lab.LabDirector;
import org.jspecify.annotations.Nullable;

/**
 * A pair of real daemons with the README's configuration, to which synthetic clients open short TCP
 * connections at a constant rate. {@link SyncLoadBench} creates one for each rate and build, and
 * samples its counters on the main thread.
 */
final class LoadedPair implements AutoCloseable {
  private static final int PORT = 80;
  private static final int CLIENT_ADDRESSES = 65_536;

  private final BenchRun run;
  private final int rate;
  private final DaemonPair pair;
  private @Nullable SyntheticClients clients;
  private int backupLogAtStart;

  LoadedPair(BenchRun run, int rate) {
    this.run = run;
    this.rate = rate;
    this.pair = new DaemonPair(run);
  }

  /** The new connections a second that the clients aim at. */
  int rate() {
    return rate;
  }

  String name() {
    return "%s at %,d".formatted(run.launcher(), rate);
  }

  /** Starts the server and both daemons. */
  void start() {
    // The server accepts checks and probes, and drops the clients' packets before TCP sees them.
    pair.server.hideVip(LOAD_VIP);
    pair.server.ip("rule", "add", "pref", "1", "from", SyntheticClients.NETWORK, "blackhole");
    pair.server.ip("rule", "add", "pref", "2", "lookup", "local");
    pair.server.ip("rule", "del", "pref", "0");
    var _ = EchoServer.start(pair.server, PORT);
    pair.configureAsInReadme(LOAD_VIP);
    pair.both().forEach(LabDirector::start);
  }

  void awaitReady() {
    pair.both().forEach(LabDirector::awaitInSync);
    pair.a.awaitMaster("web", LOAD_VIP);
    pair.lab.await("the backup to release the address", () -> !pair.b.holds(LOAD_VIP));
  }

  void startClients() {
    backupLogAtStart = pair.b.process().log().length();
    if (rate > 0) {
      clients =
          new SyntheticClients(
              pair, new Load(Kind.SHORT_TCP, PORT, rate, Long.MAX_VALUE, CLIENT_ADDRESSES));
    }
  }

  CounterSample read() {
    return new CounterSample(
        System.nanoTime() / 1e9,
        clients == null ? 0 : clients.opened(),
        CpuUsage.of(pair.a.process()).seconds(),
        CpuUsage.of(pair.b.process()).seconds(),
        BpfTime.seconds(pair.a.process()) + BpfTime.seconds(pair.b.process()),
        Footprint.of(pair.a.process()).resident(),
        Footprint.of(pair.b.process()).resident());
  }

  /** The open connections that the master and the backup know, which shows that sync works. */
  String openConnections() {
    return "%,d; %,d".formatted(pair.a.connections(), pair.b.connections());
  }

  boolean hasFailedOver() {
    return pair.b.process().log().indexOf("-> MASTER", backupLogAtStart) >= 0;
  }

  void stopClients() {
    if (clients != null) {
      clients.close();
      clients = null;
    }
  }

  @Override
  public void close() {
    stopClients();
    pair.close();
  }
}
