package dev.sluice.sync;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Digests of a director's services, with which its peers detect drift (differences in
 * configuration). The director's {@code DriftDetector} builds and compares them.
 *
 * <p>Detail is sent only as far as it is needed to find a difference. Services are hashed by name
 * into {@link #BUCKETS} buckets. For buckets that differ, the digest of each service is added, and
 * the full settings follow on request. A set of buckets is represented as a bit mask.
 *
 * @param buckets the digest of each bucket. While these match the peers' digests, nothing else is
 *     sent.
 * @param listedBuckets the buckets that differ from those of a peer
 * @param services the digest of each service in the listed buckets
 * @param drains for comparison with other sites: the state of each server that is drained here or
 *     there
 * @param requestId the ID of this director's request for its peers' settings; 0 if there is no
 *     request
 * @param response this director's response to such requests of its peers
 */
public record ServiceDigests(
    List<Long> buckets,
    long listedBuckets,
    Map<String, Long> services,
    List<Setting> drains,
    long requestId,
    Response response) {
  /** The number of buckets: one for each bit of a mask. */
  public static final int BUCKETS = Long.SIZE;

  /**
   * The version of the digest algorithm. It must change whenever equal services would get different
   * digests. Digests of another format are not compared.
   */
  public static final int FORMAT = 1;

  public ServiceDigests {
    buckets = List.copyOf(buckets);
    services = Map.copyOf(services);
    drains = List.copyOf(drains);
  }

  /**
   * One setting of a service.
   *
   * @param real the address and port of the server that has the setting; empty if it belongs to the
   *     service itself
   */
  public record Setting(String service, String real, String name, String value) {}

  /** The response to the given requests: all settings of the services in some buckets. */
  public record Response(Set<Long> requestIds, long buckets, List<Setting> settings) {
    /** The empty response, which is used while no peer has a request. */
    public static final Response NONE = new Response(Set.of(), 0, List.of());

    public Response {
      requestIds = Set.copyOf(requestIds);
      settings = List.copyOf(settings);
    }
  }
}
