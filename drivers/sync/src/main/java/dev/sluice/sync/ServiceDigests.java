package dev.sluice.sync;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A director's services, in as much detail as its peers need to find a difference. Services are
 * spread over {@link #BUCKETS} buckets by their names; a set of buckets is a bit mask.
 *
 * @param buckets the digest of each; while they agree with the peers', nothing else is sent
 * @param listed the buckets that differ from a peer's
 * @param services the digest of each service in these
 * @param drains for other sites: the state of each server that is drained here or there
 * @param question it asks its peers for their settings; 0: it does not
 * @param answer to such questions of its peers
 */
public record ServiceDigests(
    List<Long> buckets,
    long listed,
    Map<String, Long> services,
    List<Setting> drains,
    long question,
    Answer answer) {
  /** The number of buckets. */
  public static final int BUCKETS = Long.SIZE;

  /** Changes whenever equal services would get other digests; other formats are not compared. */
  public static final int FORMAT = 1;

  public ServiceDigests {
    buckets = List.copyOf(buckets);
    services = Map.copyOf(services);
    drains = List.copyOf(drains);
  }

  /**
   * One setting of a service.
   *
   * @param real the server's address and port; empty: the service as a whole
   */
  public record Setting(String service, String real, String name, String value) {}

  /** All settings of the services in some buckets. */
  public record Answer(Set<Long> questions, long buckets, List<Setting> settings) {
    /** Nobody asks. */
    public static final Answer NONE = new Answer(Set.of(), 0, List.of());

    public Answer {
      questions = Set.copyOf(questions);
      settings = List.copyOf(settings);
    }
  }
}
