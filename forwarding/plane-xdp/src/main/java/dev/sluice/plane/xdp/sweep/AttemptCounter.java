package dev.sluice.plane.xdp.sweep;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Attempts;
import dev.sluice.plane.xdp.connection.ServerCounts;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;

/** Turns the plane's totals into the {@link Attempts} between two sweeps. On the sweep's thread. */
final class AttemptCounter {
  private final TrafficCounters counting;
  private final ServerCounts embryonic;
  private final Map<VirtualServer.Key, Totals> previous = new HashMap<>();

  /** By server: the refusals that the last sweep had counted. */
  private final long[] refusals;

  /** By server: its connections and packets at the last count, and its flows without a reply. */
  private final long[] connectionsSeen;

  private final long[] packetsSeen;
  private final long[] waiting;

  private Map<VirtualServer.Key, Attempts> latest = new HashMap<>();

  private record Totals(long opened, long completed, long errors, Map<String, Long> drops) {
    static final Totals NONE = new Totals(0, 0, 0, Map.of());
  }

  /**
   * Handshakes that redispatch has moved to another server since the last sweep. The programs count
   * them as connections of both servers.
   *
   * @param refused how many of them the first server had refused
   */
  record Moves(long all, long refused) {
    static final Moves NONE = new Moves(0, 0);
  }

  AttemptCounter(TrafficCounters counting, ServerCounts embryonic, int realLimit) {
    this.counting = counting;
    this.embryonic = embryonic;
    refusals = new long[realLimit];
    connectionsSeen = new long[realLimit];
    packetsSeen = new long[realLimit];
    waiting = new long[realLimit];
  }

  /** Forgets the services that are not among these. */
  void retain(List<ServiceSnapshot> services) {
    previous
        .keySet()
        .retainAll(services.stream().map(ServiceSnapshot::key).collect(Collectors.toSet()));
  }

  /**
   * Reads a service's totals after the half-open entries were swept. Outcomes are read before
   * connections, so that no outcome is counted earlier than its connection.
   *
   * @param openedBeforeSweep by server: its connections when the sweep began
   */
  void count(ServiceSnapshot service, Moves moves, IntToLongFunction openedBeforeSweep) {
    long completed = counting.completed(service.number());
    long errors = counting.serverErrors(service.number());
    long opened = counting.retired(service.number()).connections();
    long replies = 0;
    long refused = -moves.refused();
    long pending = 0;
    for (RealView real : service.all()) {
      int number = real.number();
      long packets = counting.outPackets(number);
      long connections = counting.connections(number);
      replies += answeredFlows(number, connections, packets);
      opened += connections;
      long before = openedBeforeSweep.applyAsLong(number);
      pending += embryonic.pending(number) + (before < 0 ? 0 : Math.max(0, connections - before));
      long refusedSoFar = embryonic.latest(number).refused();
      refused += Math.max(0, refusedSoFar - refusals[number]);
      refusals[number] = refusedSoFar;
    }
    var now = new Totals(opened, completed, errors, counting.drops(service.number()));
    Totals before = previous.put(service.key(), now.equals(Totals.NONE) ? Totals.NONE : now);
    // The first totals may be older than this daemon, and those of a returning service restart.
    if (before == null || now.opened < before.opened || now.completed < before.completed) {
      return;
    }
    long newErrors = Math.max(0, now.errors - before.errors);
    boolean hasDatagrams = service.key().protocol() == Protocol.UDP || service.key().mark() != 0;
    var attempts =
        new Attempts(
            Math.max(0, now.opened - before.opened - moves.all()),
            now.completed - before.completed,
            Math.max(0, refused) + (hasDatagrams ? newErrors : 0),
            pending,
            Math.max(0, replies - newErrors),
            newDrops(before.drops, now.drops));
    if (!attempts.equals(Attempts.NONE)) {
      latest.put(service.key(), attempts);
    }
  }

  /**
   * How many of a server's new flows its packets since the last count can have answered. Counting
   * by server keeps the packets of a busy one from hiding that another is silent.
   */
  private long answeredFlows(int server, long connections, long packets) {
    // The counters restart when the number goes to another server.
    boolean restarted = connections < connectionsSeen[server] || packets < packetsSeen[server];
    long opened = connections - (restarted ? 0 : connectionsSeen[server]);
    long sent = packets - (restarted ? 0 : packetsSeen[server]);
    long answered = Math.min(waiting[server] + opened, sent);
    waiting[server] = Math.min(waiting[server] + opened - answered, opened);
    connectionsSeen[server] = connections;
    packetsSeen[server] = packets;
    return answered;
  }

  private static Map<String, Long> newDrops(Map<String, Long> before, Map<String, Long> now) {
    if (now.equals(before)) {
      return Map.of();
    }
    Map<String, Long> more = new HashMap<>(now);
    more.replaceAll((verdict, packets) -> packets - before.getOrDefault(verdict, 0L));
    more.values().removeIf(packets -> packets <= 0);
    return more;
  }

  /** Returns what was counted since the last call. */
  Map<VirtualServer.Key, Attempts> take() {
    Map<VirtualServer.Key, Attempts> taken = latest;
    latest = new HashMap<>();
    return taken;
  }
}
