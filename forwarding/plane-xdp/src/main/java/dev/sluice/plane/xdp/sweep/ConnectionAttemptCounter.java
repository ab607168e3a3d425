package dev.sluice.plane.xdp.sweep;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.plane.xdp.connection.PerServerConnectionCounts;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;

/**
 * Computes each service's {@link ConnectionAttempts} between two <em>sweeps</em>, the passes over
 * the connection tables that run once per second: how many connections were opened, completed,
 * refused or dropped. The daemon uses them to detect services that do not serve their clients.
 *
 * <p>The data plane keeps only running totals, so this class remembers the previous totals and
 * takes the differences. It corrects them for <em>redispatch</em>, which moves a handshake to
 * another server when the first server does not accept it. {@link ServiceActivity} calls {@link
 * #count} on the sweep thread, and {@link #take} on the core thread between two sweeps.
 */
final class ConnectionAttemptCounter {
  private final TrafficCounters trafficCounters;
  private final PerServerConnectionCounts halfOpenCounts;
  private final Map<VirtualServer.Key, Totals> previousTotals = new HashMap<>();

  /** The total of refused handshakes at the previous count, by server index. */
  private final long[] lastRefusals;

  /** The total of opened connections at the previous count, by server index. */
  private final long[] lastConnections;

  /** The total of packets that the server had sent at the previous count, by server index. */
  private final long[] lastPackets;

  /** The flows of the previous interval that have had no reply yet, by server index. */
  private final long[] unansweredFlows;

  private Map<VirtualServer.Key, ConnectionAttempts> untakenAttempts = new HashMap<>();

  private record Totals(long opened, long completed, long errors, Map<String, Long> drops) {
    static final Totals NONE = new Totals(0, 0, 0, Map.of());
  }

  /**
   * The handshakes that redispatch has moved to another server since the last sweep. The BPF
   * programs count each of them as a connection of both servers, so they have to be subtracted.
   *
   * @param refused how many of them the first server had refused
   */
  record RedispatchCounts(long total, long refused) {
    static final RedispatchCounts NONE = new RedispatchCounts(0, 0);
  }

  ConnectionAttemptCounter(
      TrafficCounters trafficCounters, PerServerConnectionCounts halfOpenCounts, int realLimit) {
    this.trafficCounters = trafficCounters;
    this.halfOpenCounts = halfOpenCounts;
    lastRefusals = new long[realLimit];
    lastConnections = new long[realLimit];
    lastPackets = new long[realLimit];
    unansweredFlows = new long[realLimit];
  }

  /** Discards the state of all services other than the given ones. */
  void retain(List<ServiceSnapshot> services) {
    previousTotals
        .keySet()
        .retainAll(services.stream().map(ServiceSnapshot::key).collect(Collectors.toSet()));
  }

  /**
   * Computes a service's attempts since its previous count. Call it after the half-open table was
   * swept. Outcomes are read before the connection counters, so that an outcome is never counted in
   * an earlier interval than its connection.
   *
   * @param openedBeforeSweep returns, for a server index, the total of opened connections when the
   *     sweep began, or -1 if it is unknown
   */
  void count(
      ServiceSnapshot service, RedispatchCounts redispatched, IntToLongFunction openedBeforeSweep) {
    long completed = trafficCounters.completedHandshakes(service.index());
    long errors = trafficCounters.serverErrors(service.index());
    long opened = trafficCounters.retired(service.index()).connections();
    long replies = 0;
    long refused = -redispatched.refused();
    long pending = 0;
    for (RealView real : service.allReals()) {
      int serverIndex = real.index();
      long packets = trafficCounters.outPackets(serverIndex);
      long connections = trafficCounters.connections(serverIndex);
      replies += answeredFlows(serverIndex, connections, packets);
      opened += connections;
      long before = openedBeforeSweep.applyAsLong(serverIndex);
      pending +=
          halfOpenCounts.pending(serverIndex)
              + (before < 0 ? 0 : Math.max(0, connections - before));
      long refusedSoFar = halfOpenCounts.latest(serverIndex).refused();
      refused += Math.max(0, refusedSoFar - lastRefusals[serverIndex]);
      lastRefusals[serverIndex] = refusedSoFar;
    }
    var current = new Totals(opened, completed, errors, trafficCounters.drops(service.index()));
    Totals before =
        previousTotals.put(service.key(), current.equals(Totals.NONE) ? Totals.NONE : current);
    // There is no valid difference yet. The first totals may include traffic from before this
    // daemon started, and the totals restart when a removed service is added again.
    if (before == null || current.opened < before.opened || current.completed < before.completed) {
      return;
    }
    long newErrors = Math.max(0, current.errors - before.errors);
    boolean hasDatagrams = service.key().protocol() == Protocol.UDP || service.key().mark() != 0;
    var attempts =
        new ConnectionAttempts(
            Math.max(0, current.opened - before.opened - redispatched.total()),
            current.completed - before.completed,
            Math.max(0, refused) + (hasDatagrams ? newErrors : 0),
            pending,
            Math.max(0, replies - newErrors),
            newDrops(before.drops, current.drops));
    if (!attempts.equals(ConnectionAttempts.NONE)) {
      untakenAttempts.put(service.key(), attempts);
    }
  }

  /**
   * Returns how many of a server's new flows can have been answered by the packets that the server
   * has sent since the previous count. The estimate is made for each server, so that the packets of
   * a busy server do not hide that another server is silent.
   */
  private long answeredFlows(int server, long connections, long packets) {
    // The counters restart when the index is reused for another server.
    boolean restarted = connections < lastConnections[server] || packets < lastPackets[server];
    long opened = connections - (restarted ? 0 : lastConnections[server]);
    long sent = packets - (restarted ? 0 : lastPackets[server]);
    long answered = Math.min(unansweredFlows[server] + opened, sent);
    unansweredFlows[server] = Math.min(unansweredFlows[server] + opened - answered, opened);
    lastConnections[server] = connections;
    lastPackets[server] = packets;
    return answered;
  }

  private static Map<String, Long> newDrops(Map<String, Long> before, Map<String, Long> current) {
    if (current.equals(before)) {
      return Map.of();
    }
    Map<String, Long> increase = new HashMap<>(current);
    increase.replaceAll((verdict, packets) -> packets - before.getOrDefault(verdict, 0L));
    increase.values().removeIf(packets -> packets <= 0);
    return increase;
  }

  /** Returns the attempts that were counted since the last call, and starts a new collection. */
  Map<VirtualServer.Key, ConnectionAttempts> take() {
    Map<VirtualServer.Key, ConnectionAttempts> taken = untakenAttempts;
    untakenAttempts = new HashMap<>();
    return taken;
  }
}
