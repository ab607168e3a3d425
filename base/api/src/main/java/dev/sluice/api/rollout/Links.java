package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A director's VRRP and connection sync relationships with the other directors, both currently and
 * with new configuration files. {@code apply --all} uses them to predict elections, and to check
 * that the directors can still reach each other during the rollout.
 *
 * @param addresses the host's addresses, without the virtual ones
 * @param before the current VRRP instances, except those in FAULT
 * @param after the VRRP instances with the new files
 * @param syncPort the connection sync port in the new files; 0 if they have no connection sync
 * @param syncPeers the peers whose connections the director would receive
 */
@Json
public record Links(
    List<String> addresses,
    List<Router> before,
    List<Router> after,
    int syncPort,
    List<String> syncPeers) {
  /**
   * One VRRP instance of the director, which the RFCs call a VRRP router.
   *
   * @param priority the priority including the weights of the trackers; new trackers are assumed to
   *     succeed
   * @param preempts whether the instance preempts; also false while it is on standby after a
   *     switchover, or while its director is not ready to take over
   * @param source the address from which it sends, and at which it receives, unicast adverts; null
   *     if unknown
   * @param peers the unicast peers that get its adverts; empty for multicast
   * @param checksSource whether it ignores adverts from all routers except its peers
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
    /**
     * Returns whether both instances belong to one virtual router: they have the same ID, and share
     * an address unless neither has any.
     */
    public boolean isSame(Router other) {
      return id == other.id
          && (addresses.isEmpty()
              ? other.addresses.isEmpty()
              : addresses.stream().anyMatch(other.addresses::contains));
    }

    /** Returns whether this instance would receive and accept the adverts of the given master. */
    public boolean receives(Router master) {
      return (master.peers.isEmpty() || source == null || master.peers.contains(source))
          && (!checksSource || master.source == null || peers.contains(master.source));
    }
  }

  /** The current VRRP state of an instance. */
  public enum Role {
    MASTER,
    BACKUP,
    /**
     * The instance does not run yet, or has to restart, for example because its source address
     * changes.
     */
    NEW
  }
}
