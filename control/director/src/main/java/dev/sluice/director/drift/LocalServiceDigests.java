package dev.sluice.director.drift;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.ClockReading;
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

/**
 * Computes and caches the digests of this director's services, which drift detection compares with
 * the peers'.
 *
 * <p>Each service has a digest of its {@link NormalizedServiceSettings}, and belongs to a bucket by
 * its ID. A bucket's digest is the sum of its services' digests, and a set of buckets is a bit
 * mask. Only services that have changed are hashed again. {@link DriftDetector} owns the instance
 * and uses it on the core thread.
 */
final class LocalServiceDigests {
  /**
   * How long a service may differ before that counts as drift. Two directors never apply a change
   * or a reload at the same moment.
   */
  static final long GRACE_PERIOD_NANOS = 10 * ClockReading.SECOND;

  /**
   * The base of the grace period for services with discovered servers. Two DNS resolvers may have
   * cached different responses for this long.
   */
  private static final long DISCOVERY_GRACE_PERIOD_NANOS = 60 * ClockReading.SECOND;

  /**
   * The number of settings at which a response takes no further bucket. Buckets are never split, so
   * a response may be larger.
   */
  private static final int MAX_SETTINGS = 50_000;

  private final ServiceSourceMerger sources;
  private @Nullable ServicePlan plan;
  private Map<VirtualServer.Key, Entry> entries = Map.of();
  private List<Long> bucketDigests = List.of();

  /**
   * The cached digest of one service.
   *
   * @param source the object from which the digest was computed; the entry is valid while the
   *     service is the same object
   * @param service computes the service's settings on demand
   * @param gracePeriodNanos how long the service may differ from a peer's
   */
  private record Entry(
      Object source,
      Supplier<NormalizedServiceSettings> service,
      String name,
      int bucket,
      long digest,
      long gracePeriodNanos) {
    static Entry of(
        Object source, Supplier<NormalizedServiceSettings> service, long gracePeriodNanos) {
      NormalizedServiceSettings compared = service.get();
      return new Entry(
          source,
          service,
          compared.name(),
          DriftHasher.bucket(compared.name()),
          compared.digest(),
          gracePeriodNanos);
    }
  }

  /** A service's digest, and how long the service may differ from a peer's. */
  record Digest(long value, long gracePeriodNanos) {}

  LocalServiceDigests(ServiceSourceMerger sources) {
    this.sources = sources;
  }

  /** Updates the digests to the sources' current plan, and returns whether the plan has changed. */
  @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
  boolean update() {
    ServicePlan next = sources.plan();
    if (next == plan) {
      return false;
    }
    Map<VirtualServer.Key, Entry> reusable =
        plan != null && plan.groups() == next.groups()
            ? entries
            : entriesWithUnchangedMembers(next);
    Map<VirtualServer.Key, Entry> all = LinkedHashMap.newLinkedHashMap(next.pools().size());
    next.pools()
        .forEach((key, service) -> {
          Entry old = reusable.get(key);
          boolean same = old != null && old.source == service && service.sources().isEmpty();
          all.put(key, old != null && same ? old : createEntry(service));
        });
    for (ServiceTable.Service service : sources.manualServices()) {
      Entry old = reusable.get(service.key());
      all.putIfAbsent(
          service.key(),
          old != null && old.source == service
              ? old
              : Entry.of(service, () -> NormalizedServiceSettings.of(service), GRACE_PERIOD_NANOS));
    }
    long[] sums = new long[ServiceDigests.BUCKETS];
    all.values().forEach(entry -> sums[entry.bucket] += entry.digest);
    plan = next;
    entries = all;
    bucketDigests = List.copyOf(Arrays.stream(sums).boxed().toList());
    return true;
  }

  /**
   * Returns the entries that are still valid after a reload, which may have changed the members of
   * a {@code virtual_server_group}.
   */
  private Map<VirtualServer.Key, Entry> entriesWithUnchangedMembers(ServicePlan next) {
    ServicePlan before = plan;
    Map<VirtualServer.Key, Entry> valid = new HashMap<>(entries);
    valid
        .keySet()
        .removeIf(key -> before == null || !before.members(key).equals(next.members(key)));
    return valid;
  }

  private Entry createEntry(VirtualServer service) {
    long gracePeriodNanos = GRACE_PERIOD_NANOS;
    for (ServerSource source : service.sources()) {
      gracePeriodNanos =
          Math.max(
              gracePeriodNanos,
              DISCOVERY_GRACE_PERIOD_NANOS + 2 * source.origin().interval().toNanos());
    }
    List<RealServer> servers = comparedServers(service);
    return Entry.of(
        service,
        () -> NormalizedServiceSettings.of(service, servers, sources.plan()),
        gracePeriodNanos);
  }

  /**
   * Returns the servers of a service that are compared. Which servers of SRV records are used
   * depends on this director's own checks, so these servers are compared only if a runtime override
   * has changed them.
   */
  private List<RealServer> comparedServers(VirtualServer service) {
    if (service.sources().stream().noneMatch(s -> s.origin().kind() == ServerSource.Kind.SRV)) {
      return service.realServers();
    }
    Set<RealServer> discovered = new HashSet<>(servers(sources.withoutOverrides(), service.key()));
    servers(sources.configuredPlan(), service.key()).forEach(discovered::remove);
    return service.realServers().stream().filter(real -> !discovered.contains(real)).toList();
  }

  private static List<RealServer> servers(ServicePlan servicePlan, VirtualServer.Key service) {
    VirtualServer virtualServer = servicePlan.pools().get(service);
    return virtualServer == null ? List.of() : virtualServer.realServers();
  }

  List<Long> bucketDigests() {
    return bucketDigests;
  }

  /** Returns the bit mask of the buckets that differ from a peer's. */
  long differingBuckets(ServiceDigests remote) {
    long differing = 0;
    for (int i = 0; i < ServiceDigests.BUCKETS; i++) {
      differing |= bucketDigests.get(i).equals(remote.buckets().get(i)) ? 0 : 1L << i;
    }
    return differing;
  }

  /** Returns the digests of the services in the given buckets, by service ID. */
  Map<String, Digest> digests(long bucketMask) {
    Map<String, Digest> found = new HashMap<>();
    entriesIn(bucketMask)
        .forEach(entry -> found.put(entry.name, new Digest(entry.digest, entry.gracePeriodNanos)));
    return found;
  }

  private Stream<Entry> entriesIn(long bucketMask) {
    return bucketMask == 0
        ? Stream.empty()
        : entries.values().stream()
            .filter(entry -> DriftHasher.containsBucket(bucketMask, entry.bucket));
  }

  /** Returns all settings of the services in the given buckets. */
  List<Setting> settings(long bucketMask) {
    return entriesIn(bucketMask).flatMap(entry -> entry.service.get().settings().stream()).toList();
  }

  /**
   * Builds the response to the peers' requests, with the settings of as many requested buckets as
   * fit.
   */
  ServiceDigests.Response buildResponse(Set<Long> requestIds, long requestedBuckets) {
    List<Setting> settings = new ArrayList<>();
    long includedBuckets = 0;
    for (int i = 0; i < ServiceDigests.BUCKETS && settings.size() < MAX_SETTINGS; i++) {
      // The mask is empty if bucket i was not requested.
      List<Setting> bucketSettings = settings(requestedBuckets & 1L << i);
      if (settings.size() + bucketSettings.size() <= PeerReport.MAX_ENTRIES) {
        settings.addAll(bucketSettings);
        includedBuckets |= requestedBuckets & 1L << i;
      }
    }
    return new ServiceDigests.Response(requestIds, includedBuckets, settings);
  }

  void recompute() {
    plan = null;
    entries = Map.of();
  }
}
