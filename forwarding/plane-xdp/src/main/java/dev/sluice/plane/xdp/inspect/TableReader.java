package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane.Connection;
import dev.sluice.lvs.Plane.Counters;
import dev.sluice.lvs.Plane.Page;
import dev.sluice.lvs.Plane.RealCounters;
import dev.sluice.lvs.Plane.ServiceCounters;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.Service;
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
 * Reads services, servers and connections from the tables, by name. Any thread may ask; the plane's
 * own publishes the list of services.
 */
public final class TableReader {
  /**
   * A page of connections reads at most so many bytes: a millisecond's walk through an empty table.
   */
  private static final long PAGE_BYTES = 1 << 20;

  private static final int PAGE_ENTRIES = 1000;

  /** Behind all places. */
  private static final long END = Long.MAX_VALUE;

  private final MemorySegment services;
  private final TrafficCounters counting;
  private final ConnectionTable main;
  private final ConnectionTable embryonic;
  private volatile List<ServiceSnapshot> views = List.of();
  private volatile Names known = new Names(List.of());

  public TableReader(
      PlaneMaps maps, TrafficCounters counting, ConnectionTable main, ConnectionTable embryonic) {
    this.services = maps.services;
    this.counting = counting;
    this.main = main;
    this.embryonic = embryonic;
  }

  /** After each change of the tables; says whether services or servers have come or gone. */
  public boolean publish(List<Service> all) {
    List<ServiceSnapshot> next = all.stream().filter(s -> !s.removed).map(Service::view).toList();
    if (areSame(views, next)) {
      return false;
    }
    views = next;
    return true;
  }

  /** A snapshot is replaced when its service changes, so results for an equal one still hold. */
  @SuppressWarnings("ReferenceEquality")
  private static boolean areSame(List<ServiceSnapshot> some, List<ServiceSnapshot> others) {
    boolean same = some.size() == others.size();
    for (int i = 0; same && i < some.size(); i++) {
      same = some.get(i) == others.get(i);
    }
    return same;
  }

  /** Counters of all services. */
  public List<ServiceCounters> counters() {
    return counters(views);
  }

  /** Counters of these services, as far as they exist. */
  public List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    Names names = names();
    return counters(services.stream().map(names.views::get).filter(Objects::nonNull).toList());
  }

  /** A service's dropped packets by verdict; none if it does not exist. */
  public Map<String, Long> drops(VirtualServer.Key service) {
    ServiceSnapshot view = names().snapshot(service);
    return view == null ? Map.of() : counting.drops(view.number());
  }

  private List<ServiceCounters> counters(List<ServiceSnapshot> of) {
    List<ServiceCounters> all = new ArrayList<>(of.size());
    for (ServiceSnapshot view : of) {
      Counters sum = counting.retired(view.number());
      List<RealCounters> reals = new ArrayList<>(view.current().size());
      for (RealView r : view.current()) {
        Counters c = counting.ofReal(r.number());
        sum = plus(sum, c);
        reals.add(
            new RealCounters(
                r.key(), counting.active(r.number()), counting.inactive(r.number()), c));
      }
      if (view.all().size() > view.current().size()) {
        Set<RealView> current = new HashSet<>(view.current());
        for (RealView r : view.all()) {
          sum = current.contains(r) ? sum : plus(sum, counting.ofReal(r.number()));
        }
      }
      all.add(new ServiceCounters(view.key(), sum, reals, counting.drops(view.number())));
    }
    return all;
  }

  /** The present services; the same list until services or servers come or go. */
  public List<ServiceSnapshot> services() {
    return views;
  }

  private static Counters plus(Counters a, Counters b) {
    return new Counters(
        a.connections() + b.connections(),
        a.inPackets() + b.inPackets(),
        a.outPackets() + b.outPackets(),
        a.inBytes() + b.inBytes(),
        a.outBytes() + b.outBytes());
  }

  /** The clock and the timeouts of the tables' entries, in jiffies. */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  public record Clock(int now, int[] timeouts, int jiffiesPerSecond) {}

  /** Entries of both tables. */
  public List<Connection> connections(int limit, Clock clock) {
    List<Connection> found = new ArrayList<>();
    for (long at = 0; at >= 0 && found.size() < limit; ) {
      at = connections(at, END, false, limit, clock, found);
    }
    return found;
  }

  /** Some entries of both tables, as {@link dev.sluice.lvs.Plane#connections(long, boolean)}. */
  public Page connections(long from, boolean templates, Clock clock) {
    List<Connection> found = new ArrayList<>();
    long next = connections(from, from + PAGE_BYTES, templates, PAGE_ENTRIES, clock, found);
    return new Page(found, next);
  }

  /**
   * Adds entries until there are enough, or the place {@code end} is reached. The second table's
   * places follow those of the first.
   *
   * @return where to go on; -1: that was all
   */
  private long connections(
      long from, long end, boolean templates, int limit, Clock clock, List<Connection> found) {
    Names names = names();
    ConnectionTable.Visitor visitor =
        e -> {
          VirtualServer.Key service = names.service(e.service());
          RealKey real = names.real(e.real());
          long left = left(e.service(), e.state(), clock.now - e.seen(), clock);
          if (service != null
              && real != null
              && left >= 0
              && (!templates || e.state().template())) {
            found.add(
                new Connection(
                    service,
                    e.client(),
                    e.clientPort(),
                    real,
                    e.state().shown(),
                    left / clock.jiffiesPerSecond,
                    e.call()));
          }
          return found.size() < limit;
        };
    if (from < main.bytes()) {
      long inUse = main.bytesInUse();
      return from < inUse ? main.walk(from, Math.min(end, inUse), visitor) : main.bytes();
    }
    long next = embryonic.walk(from - main.bytes(), end - main.bytes(), visitor);
    return next >= embryonic.bytes() ? -1 : main.bytes() + next;
  }

  /**
   * How long an entry lives without another packet, in jiffies.
   *
   * @param age since its last one
   */
  long left(int service, ConnectionState state, int age, Clock clock) {
    long period =
        state.template()
            ? services.get(
                JAVA_INT, (long) service * Layout.Service.SIZE + Layout.Service.PERSISTENCE)
            : main.timeout((long) service << Layout.SERVICE_SHIFT, state.number(), clock.timeouts);
    return period - age;
  }

  /** The services and servers that the numbers in the tables stand for now. */
  public static final class Names {
    private final List<ServiceSnapshot> of;
    private final VirtualServer.Key[] services;
    private final RealKey[] reals;
    private final Map<VirtualServer.Key, ServiceSnapshot> views;

    private Names(List<ServiceSnapshot> of) {
      this.of = of;
      int service = -1;
      int real = -1;
      for (ServiceSnapshot view : of) {
        service = Math.max(service, view.number());
        for (RealView r : view.all()) {
          real = Math.max(real, r.number());
        }
      }
      services = new VirtualServer.Key[service + 1];
      reals = new RealKey[real + 1];
      views = HashMap.newHashMap(of.size());
      for (ServiceSnapshot view : of) {
        services[view.number()] = view.key();
        views.put(view.key(), view);
        view.all().forEach(r -> reals[r.number()] = r.key());
      }
    }

    public VirtualServer.@Nullable Key service(int number) {
      return number < services.length ? services[number] : null;
    }

    public @Nullable ServiceSnapshot snapshot(VirtualServer.Key service) {
      return views.get(service);
    }

    public @Nullable RealKey real(int number) {
      return number < reals.length ? reals[number] : null;
    }
  }

  /** Made when somebody asks, and once for all who ask until the tables change. */
  @SuppressWarnings("ReferenceEquality") // the list is exchanged, never changed
  public Names names() {
    List<ServiceSnapshot> now = views;
    Names names = known;
    if (names.of != now) {
      names = new Names(now);
      known = names;
    }
    return names;
  }
}
