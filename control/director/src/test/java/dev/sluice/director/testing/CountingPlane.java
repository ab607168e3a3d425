package dev.sluice.director.testing;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** A plane with given counters, which records whose counters were read. */
public final class CountingPlane implements DataPlane {
  public static final RealKey REAL = new RealKey(InetAddress.ofLiteral("10.0.0.1"), 80);
  public final Set<VirtualServer.Key> asked = new HashSet<>();
  private final int quiet;
  private final long[] packets;
  private long[] before;
  private Set<VirtualServer.Key> changedServices = Set.of();
  private int ticks;

  /**
   * A plane without traffic.
   *
   * @param quiet ticks that are not recorded
   */
  public CountingPlane(int services, int quiet) {
    this.quiet = quiet;
    this.packets = new long[services];
    this.before = new long[services];
  }

  /** The key of a service, by its number. */
  public static VirtualServer.Key key(int service) {
    return new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), service, Protocol.TCP, 0);
  }

  /** More packets for a service; each tenth begins a connection, and each has 100 bytes. */
  public void count(int service, long more) {
    packets[service] += more;
  }

  /** All that a service got. */
  public Counters totals(int service) {
    long n = packets[service];
    return new Counters(n / 10, n, 0, n * 100, 0);
  }

  @Override
  public void tick() {
    var now = new HashSet<VirtualServer.Key>();
    for (int i = 0; i < packets.length; i++) {
      if (ticks == 0 || packets[i] != before[i]) {
        now.add(key(i));
      }
    }
    before = packets.clone();
    changedServices = now;
    ticks++;
  }

  @Override
  public void configure(PlaneSpec spec) {}

  @Override
  public void setListener(Consumer<PlaneEvent> listener) {}

  @Override
  public Set<VirtualServer.Key> changedServices() {
    return changedServices;
  }

  @Override
  public List<ServiceCounters> counters() {
    var all = new ArrayList<ServiceCounters>();
    for (int i = 0; i < packets.length; i++) {
      all.add(
          new ServiceCounters(key(i), totals(i), List.of(new RealCounters(REAL, 0, 0, totals(i)))));
    }
    return all;
  }

  @Override
  public List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    if (ticks > quiet) {
      asked.addAll(services);
    }
    return DataPlane.super.counters(services);
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    return new ApplyResult(0, 0, 0, List.of());
  }

  @Override
  public List<Unsupported> unsupportedServices(ServiceTable desired) {
    return List.of();
  }

  @Override
  public ServiceTable.Timeouts timeouts() {
    return ServiceTable.Timeouts.IPVS_DEFAULTS;
  }

  @Override
  public void timeouts(ServiceTable.Timeouts timeouts) {}

  @Override
  public List<Connection> connections(int limit) {
    return List.of();
  }

  @Override
  public Page connections(long from, boolean templates) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Status status() {
    return new Status("none", "auto", false, List.of(), Map.of());
  }

  @Override
  public void remove() {}

  @Override
  public void close() {}
}
