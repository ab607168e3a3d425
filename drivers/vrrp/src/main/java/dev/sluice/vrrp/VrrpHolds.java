package dev.sluice.vrrp;

import dev.sluice.vrrp.machine.TrackerReading;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Everything outside VRRP that keeps instances from taking over.
 *
 * @param plane the state of the forwarding plane, see {@link PlaneNeed}; {@code Pending}: it is
 *     being loaded, and instances that need it wait
 * @param evidence why the plane is not up
 * @param connectionsWait while the connections of other directors are on their way here: how long
 *     at most an instance that needs the plane leaves a living master in place; zero: no wait
 * @param sharesConnections whether the directors send each other their connections, and wait for
 *     them before they preempt
 * @param unforwarded the addresses whose services this director cannot forward or, with {@code
 *     track_quorum}, cannot serve, each with the reason as a sentence part. An instance with such
 *     an address, and its sync group, never preempts, unless it is the address owner.
 * @param unfit the instances that leave a living master in place, by name, each with the reason.
 *     Their timers stay as they are.
 * @param kept the addresses that stay in the kernel when their instance ceases to be MASTER,
 *     because a provider may still deliver them here
 * @param move null: no handover is under way
 * @param stopping whether the daemon is about to stop: no backup takes over, even without a master
 */
public record VrrpHolds(
    TrackerReading plane,
    String evidence,
    Duration connectionsWait,
    boolean sharesConnections,
    Map<InetAddress, String> unforwarded,
    Map<String, String> unfit,
    Set<InetAddress> kept,
    @Nullable PlannedMove move,
    boolean stopping) {
  /** Nothing holds an instance back. */
  public static final VrrpHolds NONE =
      new VrrpHolds(new TrackerReading.Unknown(), "", Duration.ZERO, Map.of());

  public VrrpHolds {
    unforwarded = Map.copyOf(unforwarded);
    unfit = Map.copyOf(unfit);
    kept = Set.copyOf(kept);
  }

  /** Without a handover. */
  public VrrpHolds(
      TrackerReading plane,
      String evidence,
      Duration connectionsWait,
      Map<InetAddress, String> unforwarded) {
    this(
        plane,
        evidence,
        connectionsWait,
        /* sharesConnections= */ false,
        unforwarded,
        Map.of(),
        Set.of(),
        /* move= */ null,
        /* stopping= */ false);
  }

  /** The same with or without connection sync. */
  public VrrpHolds sharingConnections(boolean shares) {
    return new VrrpHolds(
        plane, evidence, connectionsWait, shares, unforwarded, unfit, kept, move, stopping);
  }

  /** The same during a handover; null: there is none. */
  public VrrpHolds during(@Nullable PlannedMove handover) {
    return new VrrpHolds(
        plane,
        evidence,
        connectionsWait,
        sharesConnections,
        unforwarded,
        unfit,
        kept,
        handover,
        stopping);
  }

  /** The same with these unfit instances. */
  public VrrpHolds withUnfit(Map<String, String> reasons) {
    return new VrrpHolds(
        plane,
        evidence,
        connectionsWait,
        sharesConnections,
        unforwarded,
        reasons,
        kept,
        move,
        stopping);
  }

  /** The same with these kept addresses. */
  public VrrpHolds keeping(Set<InetAddress> addresses) {
    return new VrrpHolds(
        plane,
        evidence,
        connectionsWait,
        sharesConnections,
        unforwarded,
        unfit,
        addresses,
        move,
        stopping);
  }

  /** The same for a daemon that is about to stop. */
  public VrrpHolds forStop() {
    return new VrrpHolds(
        plane, evidence, connectionsWait, sharesConnections, unforwarded, unfit, kept, move, true);
  }
}
