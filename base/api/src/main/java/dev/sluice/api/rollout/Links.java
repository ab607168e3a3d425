package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a director deals with the others, now and with the offered files.
 *
 * @param addresses those of its machine, without the virtual ones
 * @param before its VRRP instances, except those in FAULT
 * @param after the same with the offered files
 * @param syncPort that of the offered files; 0: they share no connections
 * @param syncPeers whose connections it would receive
 */
@Json
public record Links(
    List<String> addresses,
    List<Router> before,
    List<Router> after,
    int syncPort,
    List<String> syncPeers) {
  /**
   * A VRRP instance.
   *
   * @param priority with the weights of its trackers; new ones are assumed to succeed
   * @param preempts false also while it is on standby or held back
   * @param source where its unicast adverts come from and arrive; null: unknown
   * @param peers who gets its adverts; empty: everybody
   * @param checksSource whether it ignores the adverts of all but these
   */
  @Json
  public record Router(
      String name,
      int id,
      List<String> addresses,
      Role role,
      int priority,
      boolean preempts,
      @Nullable String source,
      List<String> peers,
      boolean checksSource) {
    /** Whether both belong to one virtual router. */
    public boolean isSame(Router other) {
      return id == other.id
          && (addresses.isEmpty()
              ? other.addresses.isEmpty()
              : addresses.stream().anyMatch(other.addresses::contains));
    }

    /** Whether it gets the adverts of a master. */
    public boolean receives(Router master) {
      return (master.peers.isEmpty() || source == null || master.peers.contains(source))
          && (!checksSource || master.source == null || peers.contains(master.source));
    }
  }

  /** What an instance is now. */
  public enum Role {
    MASTER,
    BACKUP,
    /** It does not run yet, or has to start anew, as with another source address. */
    NEW
  }
}
