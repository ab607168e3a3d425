package dev.sluice.sim.plane;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.connection.ConnectionState;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the simulated data plane does with a client's packet, once {@link MemoryPlane} has
 * found the service. It mirrors {@code datapath/conn/conn_stage.h} of the eBPF plane.
 *
 * <p>A packet of a known connection goes to that connection's server, unless the server has been
 * removed or has failed. A SYN or a datagram without an entry gets a server from a persistence
 * template or from the scheduler. Any other unknown TCP segment is normally reset, but it is
 * dropped while connection sync may still deliver its entry.
 */
final class MemoryPlaneForwarder {
  private static final MemoryPlaneVerdict DROPPED = new MemoryPlaneVerdict.Dropped();
  private static final MemoryPlaneVerdict RESET = new MemoryPlaneVerdict.Reset();

  private final MemoryConnectionTable table;
  private final Consumer<MemoryConnectionEntry> onPacket;
  final HandshakeRedispatcher redispatcher;
  private final UnknownFlowTracker unknownFlows = new UnknownFlowTracker();
  private boolean sloppyTcp;
  private boolean expireNodest = true;
  private boolean expireQuiescent;

  /**
   * Whether this director is waiting for a peer's connections. Unknown segments are then dropped
   * instead of reset.
   */
  boolean awaiting;

  /** Whether connection sync is running. */
  boolean synced;

  /**
   * Creates a forwarder for a connection table.
   *
   * @param onPacket called when an entry is created or has had a packet
   */
  MemoryPlaneForwarder(MemoryConnectionTable table, Consumer<MemoryConnectionEntry> onPacket) {
    this.table = table;
    this.onPacket = onPacket;
    this.redispatcher = new HandshakeRedispatcher(table, onPacket);
  }

  void configure(PlaneSpec spec) {
    sloppyTcp = spec.isOn("sloppy_tcp");
    expireQuiescent = spec.isOn("expire_quiescent_template");
    expireNodest =
        spec.isOn("expire_nodest_conn")
            || spec.settings().stream().noneMatch(s -> s.name().equals("expire_nodest_conn"));
  }

  /**
   * Returns the verdict for a client's packet. With {@code redispatch}, a repeated SYN may first be
   * moved to another server.
   */
  MemoryPlaneVerdict packet(
      MemoryVirtualService service, MemoryFlowKey flow, TcpSegmentKind segment, long now) {
    if (segment != TcpSegmentKind.SYN || !service.applied.features().redispatch()) {
      return dispatch(service, flow, segment, now);
    }
    MemoryConnectionEntry before = table.find(flow, now);
    MemoryPlaneVerdict moved =
        before != null && before.isHalfOpen() ? redispatcher.onRepeatedSyn(before, now) : null;
    if (moved != null) {
      return moved;
    }
    if (before != null
        && before.isHalfOpen()
        && (before.server.removed || before.server.real.exclusion() == Exclusion.FAILED)) {
      // even if the service keeps the connections of failed or removed servers
      table.remove(before);
    }
    MemoryPlaneVerdict verdict = dispatch(service, flow, segment, now);
    MemoryConnectionEntry entry = table.find(flow, now);
    if (entry != null && verdict instanceof MemoryPlaneVerdict.Forwarded) {
      redispatcher.onSyn(entry, before == null ? List.of() : before.tried);
    }
    return verdict;
  }

  private MemoryPlaneVerdict dispatch(
      MemoryVirtualService service, MemoryFlowKey flow, TcpSegmentKind segment, long now) {
    boolean datagram = service.key.protocol() == Protocol.UDP;
    boolean opens = datagram || segment == TcpSegmentKind.SYN;
    boolean moved = false;
    MemoryConnectionEntry entry = table.find(flow, now);
    if (entry == null
        && !opens
        && mayArriveBySync(service, segment)
        && unknownFlows.isInGracePeriod(flow, now)) {
      return DROPPED;
    }
    if (entry != null && !isReusable(entry, segment)) {
      // While a peer's connections are awaited, a segment other than a SYN never ends its entry.
      boolean stays = awaiting && !opens;
      boolean leaving =
          !entry.server.removed && !stays && mustLeaveServer(entry.server, opens, datagram);
      if (!entry.server.removed && !leaving) {
        if (stays && entry.isStaleHandshake(now)) {
          return DROPPED;
        }
        entry.onClientPacket(segment, now);
        onPacket.accept(entry);
        return forward(entry.server);
      }
      if (stays || !(leaving || endsWithItsServer(service))) {
        return DROPPED;
      }
      moved = service.applied.features().lostServer() == LostServer.RESCHEDULE;
      table.remove(entry);
      unknownFlows.onEnded(flow, now);
    }
    // A mid-stream segment gets a server only if it is being rescheduled, or with sloppy_tcp.
    if (!opens && !moved && !(sloppyTcp && !awaiting && segment != TcpSegmentKind.RST)) {
      return awaiting ? DROPPED : RESET;
    }
    return service.removed ? new MemoryPlaneVerdict.Passed() : open(service, flow, segment, now);
  }

  /**
   * Returns whether a peer may be about to send the entry for a segment of an unknown connection.
   */
  private boolean mayArriveBySync(MemoryVirtualService service, TcpSegmentKind segment) {
    return synced && segment != TcpSegmentKind.RST && !(sloppyTcp && service.isFoundByHash());
  }

  private MemoryPlaneVerdict open(
      MemoryVirtualService service, MemoryFlowKey flow, TcpSegmentKind segment, long now) {
    MemoryRealServer server = choose(service, flow, now);
    if (server == null) {
      return awaiting ? DROPPED : RESET;
    }
    server.opened++;
    service.opened++;
    if (service.key.protocol() != Protocol.UDP) {
      onPacket.accept(
          table.put(
              flow, server, MemoryConnectionEntry.nextState(ConnectionState.NONE, segment), now));
    } else if (!service.applied.features().onePacket()) {
      onPacket.accept(table.put(flow, server, ConnectionState.UDP_NEW, now));
    }
    return forward(server);
  }

  private @Nullable MemoryRealServer choose(
      MemoryVirtualService service, MemoryFlowKey flow, long now) {
    ServiceTable.Persistence persistence = service.applied.persistence();
    if (persistence.timeoutSeconds() == 0) {
      return service.picker().pick(flow, table);
    }
    MemoryFlowKey key = flow.template(persistence.clientPrefix());
    MemoryConnectionEntry template = table.find(key, now);
    MemoryRealServer server =
        template != null && keepsClients(template.server)
            ? template.server
            : service.picker().pick(flow, table);
    if (server != null) {
      onPacket.accept(table.put(key, server, ConnectionState.TEMPLATE, now));
    }
    return server;
  }

  private boolean keepsClients(MemoryRealServer server) {
    return !server.removed
        && server.real.exclusion() == Exclusion.NONE
        && (server.real.weight() > 0 || !expireQuiescent);
  }

  private static MemoryPlaneVerdict forward(MemoryRealServer server) {
    server.packets++;
    server.service.packets++;
    return new MemoryPlaneVerdict.Forwarded(server.real.key());
  }

  /**
   * Returns whether a SYN that matches this entry starts a new connection, as with IPVS's {@code
   * conn_reuse_mode 1}.
   */
  private boolean isReusable(MemoryConnectionEntry entry, TcpSegmentKind segment) {
    return segment == TcpSegmentKind.SYN
        && !entry.state.active()
        && (entry.server.removed || entry.server.real.weight() == 0)
        && (expireNodest || entry.state == ConnectionState.CLOSE);
  }

  /**
   * Returns whether a packet must be taken away from a server that is still in the table but is
   * drained, paused or failed. {@code opens} is true for a SYN or a datagram.
   */
  private static boolean mustLeaveServer(MemoryRealServer server, boolean opens, boolean datagram) {
    return switch (server.real.exclusion()) {
      case NONE -> false;
      case DRAINED, DRAINED_WITHOUT_SESSIONS -> opens;
      case DRAINED_WITH_FLOWS, PAUSED -> opens && !datagram;
      case DRAIN_EXPIRED -> true;
      case FAILED ->
          switch (server.service.applied.features().lostServer()) {
            case DROP -> false;
            case PLANE -> opens;
            case RESET, RESCHEDULE -> true;
          };
    };
  }

  /**
   * Returns whether an entry is removed when its server is gone. Otherwise the entry stays and its
   * packets are dropped.
   */
  private boolean endsWithItsServer(MemoryVirtualService service) {
    return switch (service.applied.features().lostServer()) {
      case DROP -> false;
      case PLANE -> expireNodest;
      case RESET, RESCHEDULE -> true;
    };
  }
}
