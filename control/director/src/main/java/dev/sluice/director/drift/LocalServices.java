package dev.sluice.director.drift;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Moment;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceDigests;
import dev.sluice.sync.ServiceDigests.Setting;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The digests of this director's services. Only a service that has changed is read again. */
final class LocalServices {
  /** Changes and reloads of two directors are never at the same moment. */
  static final long PATIENCE_NANOS = 10 * Moment.SECOND;

  /** Two resolvers may have cached different answers for so long. */
  private static final long DISCOVERY_NANOS = 60 * Moment.SECOND;

  /** The most settings of an answer, unless a single bucket has more. */
  private static final int MOST_SETTINGS = 50_000;

  private final ServiceSources sources;
  private @Nullable ServicePlan plan;
  private Map<VirtualServer.Key, Entry> entries = Map.of();
  private List<Long> buckets = List.of();

  /**
   * A service.
   *
   * @param source the object that it was made of
   * @param patienceNanos how long it may differ
   */
  private record Entry(
      Object source,
      Supplier<ComparedService> service,
      String name,
      int bucket,
      long digest,
      long patienceNanos) {
    static Entry of(Object source, Supplier<ComparedService> service, long patienceNanos) {
      ComparedService now = service.get();
      return new Entry(
          source, service, now.name(), Digests.bucket(now.name()), now.digest(), patienceNanos);
    }
  }

  /** A service's digest, and how long it may differ. */
  record Digest(long value, long patienceNanos) {}

  LocalServices(ServiceSources sources) {
    this.sources = sources;
  }

  /** Follows the sources; says whether their plan is another one. */
  @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
  boolean update() {
    ServicePlan next = sources.plan();
    if (next == plan) {
      return false;
    }
    Map<VirtualServer.Key, Entry> known =
        plan != null && plan.groups() == next.groups() ? entries : withoutGroups(next);
    Map<VirtualServer.Key, Entry> all = LinkedHashMap.newLinkedHashMap(next.pools().size());
    next.pools()
        .forEach((key, service) -> {
          Entry old = known.get(key);
          boolean same = old != null && old.source == service && service.sources().isEmpty();
          all.put(key, old != null && same ? old : entry(service));
        });
    for (ServiceTable.Service service : sources.manual()) {
      Entry old = known.get(service.key());
      all.putIfAbsent(
          service.key(),
          old != null && old.source == service
              ? old
              : Entry.of(service, () -> ComparedService.of(service), PATIENCE_NANOS));
    }
    long[] sums = new long[ServiceDigests.BUCKETS];
    all.values().forEach(entry -> sums[entry.bucket] += entry.digest);
    plan = next;
    entries = all;
    buckets = List.copyOf(Arrays.stream(sums).boxed().toList());
    return true;
  }

  /** The entries that a reload leaves valid: the members of a group may have changed. */
  private Map<VirtualServer.Key, Entry> withoutGroups(ServicePlan next) {
    ServicePlan before = plan;
    Map<VirtualServer.Key, Entry> valid = new HashMap<>(entries);
    valid
        .keySet()
        .removeIf(key -> before == null || !before.members(key).equals(next.members(key)));
    return valid;
  }

  private Entry entry(VirtualServer service) {
    long patience = PATIENCE_NANOS;
    for (ServerSource source : service.sources()) {
      patience = Math.max(patience, DISCOVERY_NANOS + 2 * source.origin().interval().toNanos());
    }
    List<RealServer> servers = comparedServers(service);
    return Entry.of(service, () -> ComparedService.of(service, servers, sources.plan()), patience);
  }

  /**
   * Which servers of SRV records are used depends on this director's checks, so they count only
   * where a runtime override has changed them.
   */
  private List<RealServer> comparedServers(VirtualServer service) {
    if (service.sources().stream().noneMatch(s -> s.origin().kind() == ServerSource.Kind.SRV)) {
      return service.realServers();
    }
    Set<RealServer> found = new HashSet<>(servers(sources.withoutOverrides(), service.key()));
    servers(sources.written(), service.key()).forEach(found::remove);
    return service.realServers().stream().filter(real -> !found.contains(real)).toList();
  }

  private static List<RealServer> servers(ServicePlan in, VirtualServer.Key service) {
    VirtualServer its = in.pools().get(service);
    return its == null ? List.of() : its.realServers();
  }

  List<Long> buckets() {
    return buckets;
  }

  /** The buckets that differ from a peer's. */
  long differing(ServiceDigests theirs) {
    long differing = 0;
    for (int i = 0; i < ServiceDigests.BUCKETS; i++) {
      differing |= buckets.get(i).equals(theirs.buckets().get(i)) ? 0 : 1L << i;
    }
    return differing;
  }

  /** The services of some buckets, by name. */
  Map<String, Digest> digests(long which) {
    Map<String, Digest> found = new HashMap<>();
    in(which)
        .forEach(entry -> found.put(entry.name, new Digest(entry.digest, entry.patienceNanos)));
    return found;
  }

  private Stream<Entry> in(long which) {
    return which == 0
        ? Stream.empty()
        : entries.values().stream().filter(entry -> Digests.has(which, entry.bucket));
  }

  /** All settings in some buckets. */
  List<Setting> settings(long which) {
    return in(which).flatMap(entry -> entry.service.get().settings().stream()).toList();
  }

  /** The settings of as many of these buckets as an answer has room for. */
  ServiceDigests.Answer answer(Set<Long> questions, long wanted) {
    List<Setting> settings = new ArrayList<>();
    long answered = 0;
    for (int i = 0; i < ServiceDigests.BUCKETS && settings.size() < MOST_SETTINGS; i++) {
      List<Setting> more = settings(wanted & 1L << i);
      if (settings.size() + more.size() <= PeerReport.MOST_ENTRIES) {
        settings.addAll(more);
        answered |= wanted & 1L << i;
      }
    }
    return new ServiceDigests.Answer(questions, answered, settings);
  }
}
