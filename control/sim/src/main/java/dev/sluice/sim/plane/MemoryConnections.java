package dev.sluice.sim.plane;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A plane's connections for other directors. As in the eBPF plane, an entry is reported when it is
 * new, when its server or state changes, and when an eighth of its timeout has passed with packets.
 */
final class MemoryConnections implements ConnectionStore {
  private static final int PAGE = 1_000;
  private static final int SLOTS = 1 << 20;

  private static final long HUNDREDTH = 10_000_000L;
  private static final long HALF_OPEN_NANOS = 4_000_000_000L;

  /**
   * What a look has found of an entry.
   *
   * @param look 0: it is withheld
   * @param foreign another director reports it
   */
  record Mark(Server server, ConnectionState state, long look, long at, boolean foreign) {
    boolean describes(Entry entry) {
      return server == entry.server && state == entry.state;
    }
  }

  private record Removal(long look, Server server) {}

  private final ConnectionTable table;
  private final ServiceSet services;
  private final LongSupplier clock;
  private final long number;
  private final Set<VirtualServer.Key> missing = new HashSet<>();
  private final List<Removal> removals = new ArrayList<>();

  /** Entries as other directors have sent them since the last look. */
  private final Map<Flow, Mark> entered = new HashMap<>();

  private Set<VirtualServer.Key> unshared = Set.of();
  private long holding;
  private long look;

  /** Whether the plane sends records, so that peers have a half-open entry of each connection. */
  boolean recorded;

  /** Begins with no look, whatever a store before it has reported. */
  MemoryConnections(ConnectionTable table, ServiceSet services, LongSupplier clock, long number) {
    this.table = table;
    this.services = services;
    this.clock = clock;
    this.number = number;
    holding = number;
    table.all().forEach(entry -> entry.mark = null);
  }

  @Override
  public long table() {
    return number;
  }

  @Override
  public long holding() {
    return holding;
  }

  @Override
  public long slots() {
    return SLOTS;
  }

  /** The record of a handshake; null: the peers find its service's connections by their tables. */
  @Nullable SharedConnection record(Entry entry, ConnectionState state) {
    return unshared.contains(entry.flow.service()) ? null : shared(entry, state);
  }

  /** The connections of a service that was missing have to be sent again. */
  void servicesChanged() {
    if (missing.removeIf(key -> services.present(key) != null)) {
      holding++;
    }
  }

  void serverRemoved(Server server) {
    removals.add(new Removal(look + 1, server));
  }

  /** Whether the next look has to decide on this entry. */
  boolean isNews(Entry entry) {
    Mark mark = entry.mark;
    return mark == null
        || !mark.describes(entry)
        || (mark.look != 0
            && entry.seen - mark.at > table.lifeNanos(entry) / 8
            && !entry.isOrphan(clock.getAsLong()));
  }

  @Override
  public long look() {
    return look(Set.of());
  }

  @Override
  public long look(Set<VirtualServer.Key> byTable) {
    look++;
    unshared = byTable;
    long now = clock.getAsLong();
    for (Entry entry : table.all()) {
      Mark mark = entry.mark;
      if (entry.isHalfOpen() || entry.state == ConnectionState.UDP_NEW) {
        continue;
      }
      if (mark == null || mark.look == 0 || !mark.describes(entry)) {
        // The first look withholds nothing: the peers may know what a daemon before has told them.
        entry.mark = mark(entry, look == 1 ? Set.of() : byTable, now);
      } else if (isNews(entry)) {
        entry.mark = new Mark(entry.server, entry.state, look, now, false);
      }
    }
    entered.clear();
    return look;
  }

  private Mark mark(Entry entry, Set<VirtualServer.Key> byTable, long now) {
    Mark before = entry.mark;
    Mark sent = entered.get(entry.flow);
    boolean foreign = sent != null && sent.describes(entry);
    boolean told = before != null && before.look != 0;
    if (!told
        && !foreign
        && byTable.contains(entry.flow.service())
        && entry.server.service.picker().isInTable(entry.flow, entry.server)) {
      return new Mark(entry.server, entry.state, 0, now, false);
    }
    boolean endsUnknown =
        entry.state == ConnectionState.CLOSE
            && !recorded
            && !(before != null && told && before.server == entry.server);
    return new Mark(entry.server, entry.state, look, now, foreign || endsUnknown);
  }

  @Override
  public Page changed(long after, long from) {
    List<SharedConnection> found = new ArrayList<>();
    for (Entry entry : table.all()) {
      Mark mark = entry.mark;
      if (mark != null
          && mark.look > after
          && (after == 0 || !mark.foreign)
          && !entry.isHalfOpen()) {
        found.add(shared(entry));
      }
    }
    int end = (int) Math.min(from + PAGE, found.size());
    return new Page(found.subList((int) Math.min(from, end), end), end < found.size() ? end : -1);
  }

  @Override
  public List<SharedConnection.Server> removed(long after) {
    return after == 0 || removals.isEmpty()
        ? List.of()
        : removals.stream()
            .filter(
                removal -> removal.look > after && removal.look <= look && removal.server.removed)
            .map(removal -> removal.server.shared())
            .toList();
  }

  @Override
  public List<SharedConnection> halfOpen() {
    long now = clock.getAsLong();
    List<SharedConnection> found = new ArrayList<>();
    for (Entry entry : table.all()) {
      if (entry.isHalfOpen() && now - entry.seen <= HALF_OPEN_NANOS) {
        found.add(shared(entry));
      }
    }
    return found;
  }

  /** A closed entry comes to life with its client's next segment, and its time may lie ahead. */
  @Override
  public void keepOrphans(Duration youngest, Duration oldest) {
    long now = clock.getAsLong();
    long ahead = ConnectionState.ESTABLISHED.timeoutSeconds(table.timeouts) * 100L * HUNDREDTH;
    for (Entry entry : table.all()) {
      long age = now - entry.seen;
      if (entry.isHalfOpen() && age >= youngest.toNanos() && age <= oldest.toNanos()) {
        entry.state = ConnectionState.CLOSE;
        entry.seen += ahead;
        entered.put(entry.flow, new Mark(entry.server, entry.state, 0, now, true));
      }
    }
  }

  private SharedConnection shared(Entry entry) {
    return shared(entry, entry.state);
  }

  private SharedConnection shared(Entry entry, ConnectionState state) {
    Flow flow = entry.flow;
    int idle = (int) ((clock.getAsLong() - entry.seen) / HUNDREDTH);
    return new SharedConnection(
        entry.server.shared(), flow.high(), flow.low(), flow.port(), state, idle, null);
  }

  @Override
  public Entered enter(List<SharedConnection> connections) {
    long now = clock.getAsLong();
    int unknown = 0;
    for (SharedConnection c : connections) {
      Service service = services.present(c.server().service());
      if (service == null) {
        missing.add(c.server().service());
        unknown++;
        continue;
      }
      Server server = services.remember(service, c.server(), now);
      var flow = new Flow(service.key, c.clientHigh(), c.clientLow(), c.clientPort());
      long seen = now - c.idle() * HUNDREDTH;
      boolean halfOpen = c.state().begins() && !c.state().refused();
      ServiceTable.Persistence persistence = service.applied.persistence();
      if (halfOpen && persistence.timeoutSeconds() > 0) {
        enterTemplate(flow.template(persistence.clientPrefix()), server, seen, now);
      }
      Entry here = table.find(flow, now);
      if (halfOpen && here != null && here.state.active() && !here.isHalfOpen()) {
        continue;
      }
      // As migrate_merge_handshake() of datapath/sync/migrate.h: a SYN-ACK's record counts before
      // or after a scan.
      if (halfOpen && here != null && here.isHalfOpen() && here.server == server) {
        here.seen = Math.max(here.seen, seen);
        if (c.state() == ConnectionState.SYNACK) {
          here.state = ConnectionState.SYNACK;
        }
        continue;
      }
      if (here == null
          || here.isOrphan(now)
          || seen + (halfOpen ? 0 : Entry.SETTLE_NANOS) > here.seen) {
        Entry _ = table.put(flow, server, c.state(), seen);
      }
      entered.put(flow, new Mark(server, c.state(), 0, now, true));
    }
    return new Entered(connections.size() - unknown, unknown, 0);
  }

  /** The template that a persistent client's handshake has made at its director. */
  private void enterTemplate(Flow flow, Server server, long seen, long now) {
    Entry here = table.find(flow, now);
    if (here == null || seen > here.seen) {
      Entry _ = table.put(flow, server, ConnectionState.TEMPLATE, seen);
      entered.put(flow, new Mark(server, ConnectionState.TEMPLATE, 0, now, true));
    }
  }
}
