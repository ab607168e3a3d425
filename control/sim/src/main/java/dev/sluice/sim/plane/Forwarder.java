package dev.sluice.sim.plane;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.connection.ConnectionState;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The way of a packet from its service to a server: {@code datapath/conn/connection.h} of the eBPF
 * plane.
 */
final class Forwarder {
  private static final Verdict DROPPED = new Verdict.Dropped();
  private static final Verdict RESET = new Verdict.Reset();

  private final ConnectionTable table;
  private final Consumer<Entry> onPacket;
  final Redispatcher redispatcher;
  private final Sightings sightings = new Sightings();
  private boolean sloppy;
  private boolean expireNodest = true;
  private boolean expireQuiescent;

  /** Whether connections of another director are on their way here. */
  boolean awaiting;

  /** Whether connection sync runs. */
  boolean synced;

  /**
   * Makes one.
   *
   * @param onPacket called when an entry is new, or has had a packet
   */
  Forwarder(ConnectionTable table, Consumer<Entry> onPacket) {
    this.table = table;
    this.onPacket = onPacket;
    this.redispatcher = new Redispatcher(table, onPacket);
  }

  void configure(PlaneSpec spec) {
    sloppy = spec.isOn("sloppy_tcp");
    expireQuiescent = spec.isOn("expire_quiescent_template");
    expireNodest =
        spec.isOn("expire_nodest_conn")
            || spec.settings().stream().noneMatch(s -> s.name().equals("expire_nodest_conn"));
  }

  Verdict packet(Service service, Flow flow, Segment segment, long now) {
    if (segment != Segment.SYN || !service.applied.features().redispatch()) {
      return dispatch(service, flow, segment, now);
    }
    Entry before = table.find(flow, now);
    Verdict moved =
        before != null && before.isHalfOpen() ? redispatcher.onRepeatedSyn(before, now) : null;
    if (moved != null) {
      return moved;
    }
    if (before != null
        && before.isHalfOpen()
        && (before.server.removed || before.server.real.lost() == Lost.FAILED)) {
      table.remove(before); // even where the service keeps the connections of lost servers
    }
    Verdict verdict = dispatch(service, flow, segment, now);
    Entry entry = table.find(flow, now);
    if (entry != null && verdict instanceof Verdict.Forwarded) {
      redispatcher.onSyn(entry, before == null ? List.of() : before.tried);
    }
    return verdict;
  }

  private Verdict dispatch(Service service, Flow flow, Segment segment, long now) {
    boolean datagram = service.key.protocol() == Protocol.UDP;
    boolean opens = datagram || segment == Segment.SYN;
    boolean moved = false;
    Entry entry = table.find(flow, now);
    if (entry == null && !opens && mayBeSent(service, segment) && sightings.waits(flow, now)) {
      return DROPPED;
    }
    if (entry != null && !isReusable(entry, segment)) {
      boolean stays = awaiting && !opens;
      boolean leaving = !entry.server.removed && !stays && isLeaving(entry.server, opens, datagram);
      if (!entry.server.removed && !leaving) {
        if (stays && entry.isStaleHandshake(now)) {
          return DROPPED;
        }
        entry.follow(segment, now);
        onPacket.accept(entry);
        return forward(entry.server);
      }
      if (stays || !(leaving || endsWithItsServer(service))) {
        return DROPPED;
      }
      moved = service.applied.features().lostServer() == LostServer.RESCHEDULE;
      table.remove(entry);
      sightings.onEnded(flow, now);
    }
    if (!opens && !moved && !(sloppy && !awaiting && segment != Segment.RST)) {
      return awaiting ? DROPPED : RESET;
    }
    return service.removed ? new Verdict.Passed() : open(service, flow, segment, now);
  }

  /** Whether a peer may be about to send the connection of a segment. */
  private boolean mayBeSent(Service service, Segment segment) {
    return synced && segment != Segment.RST && !(sloppy && service.isFoundByHash());
  }

  private Verdict open(Service service, Flow flow, Segment segment, long now) {
    Server server = choose(service, flow, now);
    if (server == null) {
      return RESET;
    }
    server.opened++;
    service.opened++;
    if (service.key.protocol() != Protocol.UDP) {
      onPacket.accept(table.put(flow, server, Entry.after(ConnectionState.NONE, segment), now));
    } else if (!service.applied.features().onePacket()) {
      onPacket.accept(table.put(flow, server, ConnectionState.UDP_NEW, now));
    }
    return forward(server);
  }

  private @Nullable Server choose(Service service, Flow flow, long now) {
    ServiceTable.Persistence persistence = service.applied.persistence();
    if (persistence.timeoutSeconds() == 0) {
      return service.picker().pick(flow, table);
    }
    Flow key = flow.template(persistence.clientPrefix());
    Entry template = table.find(key, now);
    Server server =
        template != null && keepsClients(template.server)
            ? template.server
            : service.picker().pick(flow, table);
    if (server != null) {
      onPacket.accept(table.put(key, server, ConnectionState.TEMPLATE, now));
    }
    return server;
  }

  private boolean keepsClients(Server server) {
    return !server.removed
        && server.real.lost() == Lost.NO
        && (server.real.weight() > 0 || !expireQuiescent);
  }

  private static Verdict forward(Server server) {
    server.packets++;
    server.service.packets++;
    return new Verdict.Forwarded(server.real.key());
  }

  /** Whether a SYN on this entry is a new connection, with {@code conn_reuse_mode 1}. */
  private boolean isReusable(Entry entry, Segment segment) {
    return segment == Segment.SYN
        && !entry.state.active()
        && (entry.server.removed || entry.server.real.weight() == 0)
        && (expireNodest || entry.state == ConnectionState.CLOSE);
  }

  /** Whether a connection leaves a server that is in the table. */
  private static boolean isLeaving(Server server, boolean opens, boolean datagram) {
    return switch (server.real.lost()) {
      case NO -> false;
      case DRAINED, DRAINED_WITHOUT_SESSIONS -> opens;
      case DRAINED_WITH_FLOWS, PAUSED -> opens && !datagram;
      case ENDED -> true;
      case FAILED ->
          switch (server.service.applied.features().lostServer()) {
            case DROP -> false;
            case PLANE -> opens;
            case RESET, RESCHEDULE -> true;
          };
    };
  }

  private boolean endsWithItsServer(Service service) {
    return switch (service.applied.features().lostServer()) {
      case DROP -> false;
      case PLANE -> expireNodest;
      case RESET, RESCHEDULE -> true;
    };
  }
}
