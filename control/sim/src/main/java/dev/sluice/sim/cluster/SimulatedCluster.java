package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A set of simulated director hosts, with their common clock and the network between them. It
 * delivers packets after the delays of {@link SimulatedDelaysAndLoss}, if {@link
 * NetworkReachability} allows them.
 *
 * <p>Everything runs on the thread that calls {@link #runUntil}. All randomness comes from the
 * seed, so the same seed and the same calls give the same run.
 */
public final class SimulatedCluster {
  final DiscreteEventScheduler scheduler = new DiscreteEventScheduler();

  /**
   * Whether directors are notified of all progress of connection sync, so that they know its lag.
   * It is off by default, because it costs many iterations.
   */
  boolean measuresLag;

  final SimulatedDelaysAndLoss physics;
  final ClusterObserver observer;
  final NetworkReachability reachability;
  final SimulatedPathProbes paths = new SimulatedPathProbes(this);
  private final SplittableRandom networkRandom;
  private final SplittableRandom syncRecordRandom;
  private final List<SimulatedHost> hosts;
  private final Map<InetAddress, SimulatedHost> byAddress = new HashMap<>();

  /**
   * The arrival time of the latest packet, by sender and receiver, which keeps jitter from
   * reordering packets.
   */
  private final long[][] lastArrival;

  private long lastChannelId;

  /** Creates a cluster at time 0, in which all hosts have power and none runs a daemon. */
  public SimulatedCluster(
      List<HostSpec> specs,
      SimulatedDelaysAndLoss physics,
      NetworkReachability reach,
      long seed,
      ClusterObserver observer) {
    this.physics = physics;
    this.reachability = reach;
    this.observer = observer;
    this.networkRandom = new SplittableRandom(seed);
    this.syncRecordRandom = new SplittableRandom(~seed);
    this.lastArrival = new long[specs.size()][specs.size()];
    List<SimulatedHost> all = new ArrayList<>();
    for (HostSpec spec : specs) {
      var host = new SimulatedHost(this, all.size(), spec, networkRandom.split());
      all.add(host);
      spec.addresses().forEach(address -> byAddress.putIfAbsent(address, host));
      for (VrrpInstance instance : spec.setup().configuration().vrrpInstances()) {
        byAddress.putIfAbsent(spec.ports().apply(instance).source(), host);
      }
    }
    this.hosts = List.copyOf(all);
  }

  /** Returns the simulation time, in nanoseconds since the start. */
  public long now() {
    return scheduler.now();
  }

  /**
   * Schedules a task at a simulation time. Tasks with the same time run in the order in which they
   * were scheduled.
   */
  public void at(long nanos, Runnable task) {
    scheduler.at(nanos, task);
  }

  /** Runs all tasks up to the given simulation time. */
  public void runUntil(long nanos) {
    scheduler.runUntil(nanos, () -> {});
  }

  /**
   * Runs all tasks up to the given simulation time, and calls {@code afterEachMoment} after the
   * last task of each instant.
   */
  public void runUntil(long nanos, Runnable afterEachMoment) {
    scheduler.runUntil(nanos, afterEachMoment);
  }

  /** Returns the hosts, in the order of their specs. */
  public List<SimulatedHost> hosts() {
    return hosts;
  }

  @Nullable SimulatedHost hostAt(InetAddress address) {
    return byAddress.get(address);
  }

  /** Returns whether a packet of connection sync would currently get from one host to the other. */
  boolean canDeliver(SimulatedHost from, SimulatedHost to) {
    return from.linked() && to.linked() && reachability.deliversSync(from, to);
  }

  /**
   * Returns whether a VRRP advert or a BFD packet on this link would currently get from one host to
   * the other.
   */
  boolean canDeliver(SimulatedHost from, SimulatedHost to, String link) {
    return from.linked() && to.linked() && reachability.deliversAdverts(from, to, link);
  }

  boolean filtersProtocol(SimulatedHost from, SimulatedHost to) {
    return reachability.filtersProtocol(from, to);
  }

  boolean canDeliverSyncRecords(SimulatedHost from, SimulatedHost to) {
    return canDeliver(from, to) && reachability.deliversSyncRecords();
  }

  /**
   * Returns a new, unique number for a channel of sync records, the datagrams that report new
   * connections to a peer.
   */
  long nextChannel() {
    return ++lastChannelId;
  }

  long recordDelay(long maxNanos) {
    return syncRecordRandom.nextLong(maxNanos + 1);
  }

  /**
   * Like {@link #transmit}, but for a sync record. The data plane sends those, so they may overtake
   * the daemon's packets.
   */
  void transmitRecord(Runnable arrival) {
    scheduler.after(physics.wireNanos() + recordDelay(physics.wireJitterNanos()), arrival);
  }

  boolean serverResponds(SimulatedHost from, InetAddress server) {
    return from.linked()
        && reachability.reachesServer(from, server)
        && reachability.isHealthy(server);
  }

  boolean refuses(SimulatedHost from, InetAddress server) {
    return from.linked() && reachability.refuses(from, server);
  }

  long responseNanos(InetAddress server) {
    return physics.wireNanos() + reachability.responseNanos(server);
  }

  boolean losesAdvert() {
    return physics.advertLoss() > 0 && networkRandom.nextDouble() < physics.advertLoss();
  }

  /**
   * Runs a task at the time when a packet that leaves now arrives. Packets from one host to another
   * keep their order.
   */
  void transmit(SimulatedHost from, SimulatedHost to, Runnable arrival) {
    long jitter =
        physics.wireJitterNanos() == 0 ? 0 : networkRandom.nextLong(physics.wireJitterNanos());
    long[] last = lastArrival[from.index()];
    last[to.index()] = Math.max(last[to.index()], now() + physics.wireNanos() + jitter);
    scheduler.at(last[to.index()], arrival);
  }
}
