package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.DataPlane.ExpiredConnections;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts the established TCP connections that expire, and ends those with NAT or full NAT at their
 * clients. Without an entry, the server's packets are no longer translated, so a client that only
 * listens would wait for ever.
 *
 * <p>A {@link TcpAckProbe} makes the client send an ACK, which finds no entry, and gets a reset.
 * The probe itself ends nothing: if another director still forwards the connection, the ACK goes
 * there. Only {@link #of} may be called outside the sweep thread.
 */
public final class ExpiredConnectionTracker {
  /**
   * The ticks (seconds) after the expiry at which a client is probed. With connection sync, the
   * first ACK is dropped, and only starts the second in which the plane waits for a peer's record.
   */
  private static final Set<Integer> PROBE_TICKS = Set.of(0, 2, 4);

  private static final int LAST_PROBE_TICK = 4;

  /** Limits the memory for clients that wait for their first probe. */
  private static final int MAX_WAITING = 100_000;

  private static final int MAX_NEW_PER_TICK =
      DrainDeadlineEnforcer.MAX_PROBES_PER_TICK / PROBE_TICKS.size();

  private final MemorySegment reals;
  private final IntFunction<VirtualServer.@Nullable Key> services;
  private final BooleanSupplier holdsOnlyPeerConnections;
  private final Map<VirtualServer.Key, ExpiredConnections> counts = new ConcurrentHashMap<>();
  private final Queue<TcpAckProbe> waiting = new ArrayDeque<>();

  /** The clients that are being probed, indexed by the ticks since their first probe. */
  private final List<List<TcpAckProbe>> rounds = new ArrayList<>();

  /**
   * Creates a tracker for the sweeps of a table.
   *
   * @param services returns the service for an index, or null
   * @param holdsOnlyPeerConnections whether the entries are copies, which their director handles
   */
  public ExpiredConnectionTracker(
      ConnectionTable table,
      MemorySegment reals,
      IntFunction<VirtualServer.@Nullable Key> services,
      BooleanSupplier holdsOnlyPeerConnections) {
    this.reals = reals;
    this.services = services;
    this.holdsOnlyPeerConnections = holdsOnlyPeerConnections;
    table.onEstablishedExpired(this::onExpired);
  }

  private void onExpired(ConnectionTable.Entry entry, int timeoutSeconds) {
    VirtualServer.Key service = services.apply(entry.service());
    if (service == null || holdsOnlyPeerConnections.getAsBoolean()) {
      return;
    }
    counts.compute(
        service,
        (_, before) ->
            new ExpiredConnections(before == null ? 1 : before.count() + 1, timeoutSeconds));
    // With direct routing and tunnels, the server's next message still reaches the client.
    int method = reals.get(JAVA_BYTE, (long) entry.real() * Layout.Real.SIZE + Layout.Real.METHOD);
    if (method == Layout.METHOD_NAT
        && DrainDeadlineEnforcer.canProbe(service)
        && !entry.client().isAnyLocalAddress()
        && waiting.size() < MAX_WAITING) {
      waiting.add(DrainDeadlineEnforcer.probeFor(service, entry));
    }
  }

  /** Returns the probes to send in this tick. */
  public List<TcpAckProbe> tick() {
    List<TcpAckProbe> first = new ArrayList<>();
    while (!waiting.isEmpty() && first.size() < MAX_NEW_PER_TICK) {
      first.add(waiting.remove());
    }
    rounds.addFirst(first);
    List<TcpAckProbe> probes = new ArrayList<>();
    PROBE_TICKS.stream()
        .filter(tick -> tick < rounds.size())
        .forEach(tick -> probes.addAll(rounds.get(tick)));
    if (rounds.size() > LAST_PROBE_TICK) {
      rounds.removeLast();
    }
    return probes;
  }

  /** Returns whether later ticks have probes to send. */
  public boolean hasProbes() {
    return !waiting.isEmpty() || rounds.stream().anyMatch(round -> !round.isEmpty());
  }

  /** Drops the counts of the services that no longer exist. */
  public void retain(Predicate<VirtualServer.Key> exists) {
    counts.keySet().removeIf(exists.negate());
  }

  /** Returns a service's count, or null if none of its connections has expired. */
  public @Nullable ExpiredConnections of(VirtualServer.Key service) {
    return counts.get(service);
  }
}
