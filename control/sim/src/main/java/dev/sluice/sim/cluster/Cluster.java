package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Machines and the wires between them. The same seed and the same calls give the same run. */
public final class Cluster {
  final Scheduler scheduler = new Scheduler();

  /**
   * Whether directors hear of all progress of sync, which takes many turns, and so know its lag.
   */
  boolean measuresLag;

  final Physics physics;
  final Observer observer;
  private final Reach reach;
  private final SplittableRandom wires;
  private final SplittableRandom records;
  private final List<Machine> machines;
  private final Map<InetAddress, Machine> byAddress = new HashMap<>();
  private final long[][] lastArrival;
  private long channels;

  /** A cluster at time 0: all machines have power, and none runs a daemon. */
  public Cluster(
      List<MachineSpec> specs, Physics physics, Reach reach, long seed, Observer observer) {
    this.physics = physics;
    this.reach = reach;
    this.observer = observer;
    this.wires = new SplittableRandom(seed);
    this.records = new SplittableRandom(~seed);
    this.lastArrival = new long[specs.size()][specs.size()];
    List<Machine> all = new ArrayList<>();
    for (MachineSpec spec : specs) {
      var machine = new Machine(this, all.size(), spec, wires.split());
      all.add(machine);
      spec.addresses().forEach(address -> byAddress.putIfAbsent(address, machine));
      for (VrrpInstance instance : spec.setup().configuration().vrrpInstances()) {
        byAddress.putIfAbsent(spec.ports().apply(instance).source(), machine);
      }
    }
    this.machines = List.copyOf(all);
  }

  /** Nanoseconds since the beginning. */
  public long now() {
    return scheduler.now();
  }

  /** Plans a task. Those of one moment run in the order of these calls. */
  public void at(long nanos, Runnable task) {
    scheduler.at(nanos, task);
  }

  /** Lets time pass. */
  public void runUntil(long nanos) {
    scheduler.runUntil(nanos, () -> {});
  }

  /** Lets time pass, with a call after the last task of each moment. */
  public void runUntil(long nanos, Runnable afterEachMoment) {
    scheduler.runUntil(nanos, afterEachMoment);
  }

  /** In the order of their specs. */
  public List<Machine> machines() {
    return machines;
  }

  @Nullable Machine machineAt(InetAddress address) {
    return byAddress.get(address);
  }

  boolean carries(Machine from, Machine to) {
    return from.linked() && to.linked() && reach.machines(from, to);
  }

  boolean carries(Machine from, Machine to, String link) {
    return from.linked() && to.linked() && reach.adverts(from, to, link);
  }

  boolean filtersProtocol(Machine from, Machine to) {
    return reach.filtersProtocol(from, to);
  }

  boolean carriesRecords(Machine from, Machine to) {
    return carries(from, to) && reach.records();
  }

  /** A number that no other channel of records has. */
  long nextChannel() {
    return ++channels;
  }

  long recordDelay(long mostNanos) {
    return records.nextLong(mostNanos + 1);
  }

  /** As {@link #transmit}; it may overtake the packets of the daemon. */
  void transmitRecord(Runnable arrival) {
    scheduler.after(physics.wireNanos() + recordDelay(physics.wireJitterNanos()), arrival);
  }

  boolean answers(Machine from, InetAddress server) {
    return from.linked() && reach.server(from, server) && reach.isHealthy(server);
  }

  boolean refuses(Machine from, InetAddress server) {
    return from.linked() && reach.refuses(from, server);
  }

  long answerNanos(InetAddress server) {
    return physics.wireNanos() + reach.answerNanos(server);
  }

  boolean losesAdvert() {
    return physics.advertLoss() > 0 && wires.nextDouble() < physics.advertLoss();
  }

  /** Runs a task when a packet that leaves now has arrived. */
  void transmit(Machine from, Machine to, Runnable arrival) {
    long jitter = physics.wireJitterNanos() == 0 ? 0 : wires.nextLong(physics.wireJitterNanos());
    long[] last = lastArrival[from.index()];
    last[to.index()] = Math.max(last[to.index()], now() + physics.wireNanos() + jitter);
    scheduler.at(last[to.index()], arrival);
  }
}
