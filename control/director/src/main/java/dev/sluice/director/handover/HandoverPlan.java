package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.director.port.DirectorEffect.MoveInstances.Move;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The immutable description of an accepted handover, a planned move of VIPs between directors. One
 * of the rule classes, such as {@link SwitchoverRules}, creates the plan, and {@link Handover}
 * carries it out.
 *
 * @param direction whether the addresses leave this director or return to it
 * @param preparation what the peers do before anything moves
 * @param groups the VRRP groups to move, in their state at the time of the evaluation
 * @param reportedGroups the groups that the handover waits for and reports on. A drain also puts
 *     backups on standby, so that they do not preempt, but reports only on masters
 * @param drain the drain of the routes that are announced through BIRD or FRR, which begins or, for
 *     a return, ends
 * @param impact a warning about what happens to clients and connections, or null if none is harmed
 * @param announcedAddresses the announced addresses that move, for the response
 */
record HandoverPlan(
    Direction direction,
    Preparation preparation,
    List<VrrpFailoverGroup> groups,
    List<VrrpFailoverGroup> reportedGroups,
    Drain drain,
    @Nullable String impact,
    List<Announced> announcedAddresses) {

  /** Which way the addresses move, and why. */
  enum Direction {
    /** The addresses leave on a command, and the instances go on standby. */
    LEAVE,
    /** The addresses leave without a command, because a backup would serve the clients better. */
    STEP_DOWN,
    /** A standby or a drain ends, so that the addresses can come back. */
    RETURN
  }

  /** What the peers do before addresses move. */
  sealed interface Preparation {}

  /** The addresses move at once, without waiting for any peer. */
  record NoPreparation() implements Preparation {}

  /**
   * The handover waits until these peers have stopped resetting unknown connections. It then waits
   * until sync has sent the connections that it normally withholds because {@code maglev} finds
   * their server anyway.
   *
   * @param required whether the command is refused if a peer does not prepare in time
   */
  record PreparePeers(List<InetAddress> peers, boolean required) implements Preparation {
    /** Returns a preparation after whose timeout the handover proceeds anyway. */
    static PreparePeers bestEffort(List<InetAddress> peers) {
      return new PreparePeers(peers, false);
    }

    /** Returns a preparation that must succeed, unless the command is forced. */
    static PreparePeers requiredUnless(boolean force, List<InetAddress> peers) {
      return new PreparePeers(peers, !force);
    }
  }

  /**
   * The scope in which announced routes get the class {@code drain}, which makes routers prefer
   * other directors.
   */
  sealed interface Drain {}

  /** No route changes. Only the addresses of VRRP instances move. */
  record NoDrain() implements Drain {}

  /** The routes of this director change, for {@code drain director}. */
  record DirectorDrain() implements Drain {}

  /** The routes of all directors in a site change, for {@code drain site}. */
  record SiteDrain(String name) implements Drain {}

  /** Like {@link DirectorDrain}, but the drain ends when the daemon exits. */
  record StopDrain() implements Drain {}

  /** Returns the plan of a switchover, which moves one VRRP group and no routes. */
  static HandoverPlan forGroup(
      Direction direction,
      Preparation preparation,
      VrrpFailoverGroup group,
      @Nullable String impact) {
    return new HandoverPlan(
        direction, preparation, List.of(group), List.of(group), new NoDrain(), impact, List.of());
  }

  /** Returns a plan that moves VRRP groups without a command, and therefore needs no warning. */
  static HandoverPlan automatic(
      Direction direction, Preparation preparation, List<VrrpFailoverGroup> groups) {
    return new HandoverPlan(direction, preparation, groups, groups, new NoDrain(), null, List.of());
  }

  /** Returns whether the plan's drain applies to this director, given the director's site. */
  boolean drainsDirectorIn(@Nullable String localSite) {
    return switch (drain) {
      case NoDrain _ -> false;
      case DirectorDrain _, StopDrain _ -> true;
      case SiteDrain(String name) -> name.equals(localSite);
    };
  }

  /**
   * Returns whether a leaving group that was a backup at the evaluation has become master since.
   */
  boolean hasNewlyElected(List<Instance> current) {
    return withNewlyElected(VrrpFailoverGroup.byRouterId(current)).reportedGroups.size()
        > reportedGroups.size();
  }

  /**
   * Returns this plan with the groups added to {@link #reportedGroups} that became master after the
   * evaluation, and so have to hand over too.
   */
  HandoverPlan withNewlyElected(Map<Integer, List<Instance>> current) {
    if (direction != Direction.LEAVE) {
      return this;
    }
    Set<VrrpFailoverGroup> known = Set.copyOf(reportedGroups);
    List<VrrpFailoverGroup> masters =
        groups.stream()
            .filter(g ->
                known.contains(g) || g.updatedFrom(current).electionCount() > g.electionCount())
            .toList();
    return new HandoverPlan(
        direction, preparation, groups, masters, drain, impact, announcedAddresses);
  }

  long maxAdvertIntervalNanos() {
    return groups.stream()
        .flatMap(group -> group.members().stream())
        .mapToLong(member -> member.advertInterval().toNanos())
        .max()
        .orElse(0);
  }

  /**
   * Returns the current name of one instance from each group. VRRP moves the other members with it.
   */
  List<String> currentInstanceNames(List<Instance> current) {
    var states = VrrpFailoverGroup.byRouterId(current);
    return groups.stream()
        .flatMap(group -> group.updatedFrom(states).names().stream().limit(1))
        .toList();
  }

  /** Returns the instruction for the VRRP driver. */
  Move vrrpMove() {
    return switch (direction) {
      case LEAVE -> Move.LEAVE;
      case STEP_DOWN -> Move.STEP_DOWN;
      case RETURN -> Move.COME_BACK;
    };
  }

  boolean isReturn() {
    return direction == Direction.RETURN;
  }

  /** Returns the sync link that carries the connections to where the clients go. */
  SyncSnapshot.Direction linkOf(SyncSnapshot.Peer peer) {
    return isReturn() ? peer.inbound() : peer.outbound();
  }
}
