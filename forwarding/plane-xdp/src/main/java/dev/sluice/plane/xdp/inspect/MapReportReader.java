package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.DataPlane.Counters;
import dev.sluice.lvs.DataPlane.Page;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.DataPlane.ServiceCounters;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.PlaneService;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads counters and connections from the BPF maps for reports. The maps refer to services and real
 * servers by index, and this class translates the indexes into keys (address, port and protocol).
 *
 * <p>Any thread may read. The thread that owns the plane calls {@link #publish} to provide an
 * immutable snapshot of the services and their indexes.
 */
public final class MapReportReader {
  /**
   * The maximum number of bytes that one page of connections scans. That takes a millisecond in an
   * empty table.
   */
  private static final long PAGE_BYTES = 1 << 20;

  private static final int PAGE_ENTRIES = 1000;

  /** A position behind the end of both tables. */
  private static final long NO_END = Long.MAX_VALUE;

  private final MemorySegment services;
  private final TrafficCounters trafficCounters;
  private final ConnectionTable mainTable;
  private final ConnectionTable halfOpenTable;
  private volatile List<ServiceSnapshot> snapshots = List.of();
  private volatile KeyLookup cachedKeyLookup = new KeyLookup(List.of());

  public MapReportReader(
      PlaneMaps maps,
      TrafficCounters trafficCounters,
      ConnectionTable mainTable,
      ConnectionTable halfOpenTable) {
    this.services = maps.services;
    this.trafficCounters = trafficCounters;
    this.mainTable = mainTable;
    this.halfOpenTable = halfOpenTable;
  }

  /**
   * Publishes snapshots of the services, and returns whether services or servers have been added or
   * removed. Call it after each change of the service table.
   */
  public boolean publish(List<PlaneService> allServices) {
    List<ServiceSnapshot> next =
        allServices.stream().filter(s -> !s.removed).map(PlaneService::snapshot).toList();
    if (areSame(snapshots, next)) {
      return false;
    }
    snapshots = next;
    return true;
  }

  /**
   * Compares by identity. A snapshot is replaced when its service changes, so results for the same
   * snapshot are still valid.
   */
  @SuppressWarnings("ReferenceEquality")
  private static boolean areSame(List<ServiceSnapshot> some, List<ServiceSnapshot> others) {
    boolean same = some.size() == others.size();
    for (int i = 0; same && i < some.size(); i++) {
      same = some.get(i) == others.get(i);
    }
    return same;
  }

  /** Returns the counters of all services. */
  public List<ServiceCounters> counters() {
    return counters(snapshots);
  }

  /** Returns the counters of these services, omitting those that do not exist. */
  public List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    KeyLookup keys = keyLookup();
    return counters(
        services.stream().map(keys.snapshotsByKey::get).filter(Objects::nonNull).toList());
  }

  /**
   * Returns a service's dropped packets by verdict, or an empty map if the service does not exist.
   */
  public Map<String, Long> drops(VirtualServer.Key service) {
    ServiceSnapshot snapshot = keyLookup().snapshot(service);
    return snapshot == null ? Map.of() : trafficCounters.drops(snapshot.index());
  }

  private List<ServiceCounters> counters(List<ServiceSnapshot> selected) {
    List<ServiceCounters> result = new ArrayList<>(selected.size());
    for (ServiceSnapshot snapshot : selected) {
      Counters sum = trafficCounters.retired(snapshot.index());
      List<RealCounters> reals = new ArrayList<>(snapshot.realsInUse().size());
      for (RealView r : snapshot.realsInUse()) {
        Counters c = trafficCounters.ofReal(r.index());
        sum = plus(sum, c);
        reals.add(
            new RealCounters(
                r.key(),
                trafficCounters.active(r.index()),
                trafficCounters.inactive(r.index()),
                c));
      }
      if (snapshot.allReals().size() > snapshot.realsInUse().size()) {
        Set<RealView> current = new HashSet<>(snapshot.realsInUse());
        for (RealView r : snapshot.allReals()) {
          sum = current.contains(r) ? sum : plus(sum, trafficCounters.ofReal(r.index()));
        }
      }
      result.add(
          new ServiceCounters(snapshot.key(), sum, reals, trafficCounters.drops(snapshot.index())));
    }
    return result;
  }

  /**
   * Returns the current services. The same list object is returned until services or servers are
   * added or removed.
   */
  public List<ServiceSnapshot> services() {
    return snapshots;
  }

  private static Counters plus(Counters a, Counters b) {
    return new Counters(
        a.connections() + b.connections(),
        a.inPackets() + b.inPackets(),
        a.outPackets() + b.outPackets(),
        a.inBytes() + b.inBytes(),
        a.outBytes() + b.outBytes());
  }

  /**
   * The current time and the timeouts by connection state, in jiffies, from which the remaining
   * lifetime of an entry is computed.
   */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  public record ExpiryClock(int now, int[] timeouts, int jiffiesPerSecond) {}

  /** Returns up to {@code limit} entries of the main table and the half-open table. */
  public List<Connection> connections(int limit, ExpiryClock clock) {
    List<Connection> found = new ArrayList<>();
    for (long position = 0; position >= 0 && found.size() < limit; ) {
      position = connections(position, NO_END, false, limit, clock, found);
    }
    return found;
  }

  /**
   * Returns one page of the entries of both tables, as {@link
   * dev.sluice.lvs.DataPlane#connections(long, boolean)} specifies.
   */
  public Page connections(long from, boolean templates, ExpiryClock clock) {
    List<Connection> found = new ArrayList<>();
    long next = connections(from, from + PAGE_BYTES, templates, PAGE_ENTRIES, clock, found);
    return new Page(found, next);
  }

  /**
   * Adds unexpired entries to {@code found} until it has {@code limit} of them, or the position
   * {@code end} is reached. A position is a byte offset in the main table; the positions of the
   * half-open table follow after those.
   *
   * @return the position at which to continue, or -1 after the last entry
   */
  private long connections(
      long from,
      long end,
      boolean templates,
      int limit,
      ExpiryClock clock,
      List<Connection> found) {
    KeyLookup keys = keyLookup();
    ConnectionTable.Visitor visitor =
        entry -> {
          VirtualServer.Key service = keys.service(entry.service());
          RealKey real = keys.real(entry.real());
          long remaining =
              remainingJiffies(entry.service(), entry.state(), clock.now - entry.lastSeen(), clock);
          if (service != null
              && real != null
              && remaining >= 0
              && (!templates || entry.state().isTemplate())) {
            found.add(
                new Connection(
                    service,
                    entry.client(),
                    entry.clientPort(),
                    real,
                    entry.state().displayName(),
                    remaining / clock.jiffiesPerSecond,
                    entry.callId()));
          }
          return found.size() < limit;
        };
    if (from < mainTable.bytes()) {
      long inUse = mainTable.bytesInUse();
      return from < inUse ? mainTable.walk(from, Math.min(end, inUse), visitor) : mainTable.bytes();
    }
    long next = halfOpenTable.walk(from - mainTable.bytes(), end - mainTable.bytes(), visitor);
    return next >= halfOpenTable.bytes() ? -1 : mainTable.bytes() + next;
  }

  /**
   * Returns how much longer an entry lives without another packet, in jiffies. The result is
   * negative if the entry has expired.
   *
   * @param age the jiffies since the entry's last packet
   */
  long remainingJiffies(int service, ConnectionState state, int age, ExpiryClock clock) {
    long timeout =
        state.isTemplate()
            ? services.get(
                JAVA_INT, (long) service * Layout.Service.SIZE + Layout.Service.PERSISTENCE)
            : mainTable.timeout(
                (long) service << Layout.SERVICE_SHIFT, state.number(), clock.timeouts);
    return timeout - age;
  }

  /**
   * Translates the indexes in the BPF maps into the keys of services and real servers, as of one
   * published snapshot. A lookup returns null for an index that is not in use.
   */
  public static final class KeyLookup {
    private final List<ServiceSnapshot> source;
    private final VirtualServer.Key[] services;
    private final RealKey[] reals;
    private final Map<VirtualServer.Key, ServiceSnapshot> snapshotsByKey;

    private KeyLookup(List<ServiceSnapshot> source) {
      this.source = source;
      int service = -1;
      int real = -1;
      for (ServiceSnapshot snapshot : source) {
        service = Math.max(service, snapshot.index());
        for (RealView r : snapshot.allReals()) {
          real = Math.max(real, r.index());
        }
      }
      services = new VirtualServer.Key[service + 1];
      reals = new RealKey[real + 1];
      snapshotsByKey = HashMap.newHashMap(source.size());
      for (ServiceSnapshot snapshot : source) {
        services[snapshot.index()] = snapshot.key();
        snapshotsByKey.put(snapshot.key(), snapshot);
        snapshot.allReals().forEach(r -> reals[r.index()] = r.key());
      }
    }

    public VirtualServer.@Nullable Key service(int index) {
      return index < services.length ? services[index] : null;
    }

    public @Nullable ServiceSnapshot snapshot(VirtualServer.Key service) {
      return snapshotsByKey.get(service);
    }

    public @Nullable RealKey real(int index) {
      return index < reals.length ? reals[index] : null;
    }
  }

  /**
   * Returns the lookup for the current services. It is built on demand, and shared by all callers
   * until the services change.
   */
  @SuppressWarnings("ReferenceEquality") // the list is replaced, never modified
  public KeyLookup keyLookup() {
    List<ServiceSnapshot> current = snapshots;
    KeyLookup keys = cachedKeyLookup;
    if (keys.source != current) {
      keys = new KeyLookup(current);
      cachedKeyLookup = keys;
    }
    return keys;
  }
}
