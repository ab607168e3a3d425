package dev.sluice.sim.plane;

import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code redispatch} in the simulated data plane: if a server resets a SYN or leaves it
 * unanswered, the handshake moves to another server. A handshake tries three servers at most.
 * Failing servers are reported as plane events, so that the director can check them at once.
 */
final class HandshakeRedispatcher {
  private static final int MAX_TRIES = 3;
  private static final int UNANSWERED_SYN_THRESHOLD = 2;

  /** How long a SYN must have been unanswered before its retransmission moves to another server. */
  private static final long MIN_UNANSWERED_NANOS = 250_000_000;

  private final MemoryConnectionTable table;
  private final Consumer<MemoryConnectionEntry> onPacket;
  Consumer<PlaneEvent> listener = _ -> {};

  HandshakeRedispatcher(MemoryConnectionTable table, Consumer<MemoryConnectionEntry> onPacket) {
    this.table = table;
    this.onPacket = onPacket;
  }

  /**
   * Records that a SYN was sent to the entry's server, after the servers in {@code before} were
   * tried. Reports the server as failing after two SYNs without a completed handshake.
   */
  void onSyn(MemoryConnectionEntry entry, List<MemoryRealServer> before) {
    entry.tried = Stream.concat(before.stream(), Stream.of(entry.server)).toList();
    if (!before.isEmpty() && before.getLast() != entry.server) {
      listener.accept(
          new PlaneEvent.Redispatched(entry.server.service.key, before.getLast().real.key(), 1));
    }
    if (++entry.server.unanswered >= UNANSWERED_SYN_THRESHOLD) {
      report(entry.server);
    }
  }

  /**
   * Moves a retransmitted SYN away from a server that is in service but has not answered. Returns
   * the verdict, or null if the SYN is not moved here.
   *
   * <p>Only with NAT and full NAT does the director see that no SYN-ACK came. Persistence and some
   * schedulers tie a client to one server, which a lost packet must not change. A server that is
   * out of service is left to {@link MemoryPlaneForwarder}, which schedules the SYN again.
   */
  @Nullable MemoryPlaneVerdict onRepeatedSyn(MemoryConnectionEntry entry, long now) {
    MemoryRealServer server = entry.server;
    boolean moves =
        server.real.method().translates()
            && !server.removed
            && server.real.exclusion() == Exclusion.NONE
            && !isPersistent(entry)
            && !prefersServer(server.service)
            && now - entry.lastSeenNanos >= MIN_UNANSWERED_NANOS;
    return moves ? move(entry, now) : null;
  }

  /**
   * Returns the verdict after a server has reset a SYN: the SYN moves to another server, the reset
   * is withheld so that the client repeats its SYN, or the client is reset.
   */
  MemoryPlaneVerdict onRefusal(MemoryConnectionEntry entry, long now) {
    report(entry.server);
    // A persistent client is not moved. Withhold the reset, because the server may be paused or
    // down by the time the client repeats its SYN.
    if (isPersistent(entry) && entry.tried.size() < MAX_TRIES) {
      return new MemoryPlaneVerdict.Dropped();
    }
    // If no other server is available, withhold the first reset as long as a server that is down or
    // paused may be back for the next SYN.
    boolean retriesLater =
        entry.server.service.applied.features().mayRecover()
            && entry.server.real.exclusion() == Exclusion.NONE
            && entry.tried.size() == 1;
    return Objects.requireNonNullElse(
        move(entry, now),
        retriesLater ? new MemoryPlaneVerdict.Dropped() : new MemoryPlaneVerdict.Reset());
  }

  /**
   * Sends the SYN to a server that has not been tried. Returns null if there is none, or if the
   * attempts are used up.
   */
  private @Nullable MemoryPlaneVerdict move(MemoryConnectionEntry entry, long now) {
    MemoryRealServer next =
        entry.tried.isEmpty() || entry.tried.size() >= MAX_TRIES
            ? null
            : entry.server.service.picker().pick(entry.flow, table, entry.tried);
    if (next == null) {
      return null;
    }
    MemoryConnectionEntry moved = table.put(entry.flow, next, entry.state, now);
    next.opened++;
    next.packets++;
    onSyn(moved, entry.tried);
    onPacket.accept(moved);
    return new MemoryPlaneVerdict.Forwarded(next.real.key());
  }

  private static boolean isPersistent(MemoryConnectionEntry entry) {
    return entry.server.service.applied.persistence().timeoutSeconds() > 0;
  }

  private static boolean prefersServer(MemoryVirtualService service) {
    return SchedulerKind.named(service.applied.scheduler())
        .filter(SchedulerKind::prefersServer)
        .isPresent();
  }

  private void report(MemoryRealServer server) {
    listener.accept(new PlaneEvent.HandshakesFailed(server.service.key, server.real.key()));
  }
}
