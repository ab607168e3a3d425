package dev.sluice.director.handover;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.director.election.MasterTracker;
import dev.sluice.director.election.TrackedPrograms;
import dev.sluice.director.election.VrrpController;
import dev.sluice.director.handover.HandoverPlan.Direction;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules that {@code track_program} adds to handovers, the planned moves of VIPs between
 * directors.
 *
 * <p>A tracked program, such as a proxy on the director, serves the clients itself, so a director
 * fails its clients while the program is down. This distinguishes it from other trackers, which may
 * fail by design and only influence the election. A failed program is recognized by a VRRP priority
 * below the <em>full priority</em>, the value while all trackers succeed. That works for peers as
 * well as for this director. The class has no state.
 */
public final class TrackedProgramRules {
  private TrackedProgramRules() {}

  /**
   * Returns the name of a program that the group tracks and that is down on a director, or null if
   * there is none. The result follows the priorities, so it changes at the same moment as VRRP's
   * view.
   *
   * @param routers the group's instances on that director
   */
  static @Nullable String failedProgram(
      HandoverContext context, VrrpFailoverGroup group, List<Router> routers) {
    return failedProgram(context.configuration().get(), group, routers);
  }

  private static @Nullable String failedProgram(
      Configuration config, VrrpFailoverGroup group, List<Router> routers) {
    if (routers.stream().allMatch(router -> router.priority() >= router.fullPriority())) {
      return null;
    }
    return trackedPrograms(config, group.names())
        .filter(
            program -> routers.stream().anyMatch(router -> priorityShowsFailure(router, program)))
        .max(Comparator.comparingInt(program -> Math.abs(program.weight())))
        .map(TrackedObject::name)
        .orElse(null);
  }

  /**
   * Returns whether this director has VRRP groups, and every one of them has a failed program or is
   * in FAULT.
   */
  public static boolean areAllGroupsDown(Configuration config, VrrpController instances) {
    List<VrrpFailoverGroup> groups = VrrpFailoverGroup.partition(instances.all());
    return !groups.isEmpty()
        && groups.stream()
            .allMatch(group ->
                group.members().stream().anyMatch(member -> member.state() == VrrpState.FAULT)
                    || failedProgram(config, group, group.matchingRouters(instances.routers()))
                        != null);
  }

  /** Returns the programs whose failure reduces the priority of the named instances. */
  private static Stream<TrackedObject> trackedPrograms(
      Configuration config, List<String> instances) {
    return TrackedPrograms.of(config, instances)
        .filter(program -> program.weight() != 0 && !program.reverse());
  }

  /** Returns whether the router's priority has dropped by at least the program's weight. */
  private static boolean priorityShowsFailure(Router router, TrackedObject program) {
    int degradedPriority = Math.max(1, router.fullPriority() - Math.abs(program.weight()));
    return router.priority() <= degradedPriority && degradedPriority < router.fullPriority();
  }

  /**
   * Returns a plan that takes VIPs back from a master whose tracked program has failed, or null if
   * there is no such master. It applies to a group on standby, which has handed its VIPs over on a
   * command and would otherwise not preempt.
   */
  static @Nullable HandoverPlan planReturnFromStandby(HandoverContext context) {
    MasterTracker masters = context.instances().masters();
    if (context.instances().all().stream()
        .noneMatch(instance -> instance.standbySince() != null && masters.isDegraded(instance))) {
      return null;
    }
    return context.groups().stream()
        .filter(group -> context.instances().isStatusCurrent() && shouldReturn(context, group))
        .findFirst()
        .map(group ->
            HandoverPlan.automatic(
                Direction.RETURN, context.preparationForReturn(), List.of(group)))
        .orElse(null);
  }

  /**
   * Returns whether a group on standby should take its VIPs back. The master's health report is not
   * needed: the rule for this move, {@link VipMovePolicy#PREEMPT_DEGRADED}, stops only a director
   * that cannot forward, and this method tests that locally.
   */
  private static boolean shouldReturn(HandoverContext context, VrrpFailoverGroup group) {
    return group.isOnStandby()
        && group.outranksMaster()
        && failedProgram(context, group, masterRouters(context, group.members())) != null
        && failedProgram(context, group, group.matchingRouters(context.instances().routers()))
            == null
        && !context.cannotForward(group)
        && Collections.disjoint(
            group.addresses(), context.readiness().unforwardedAddresses().keySet())
        && context.floating().groupOf(group.names()).preemptionBlocker() == null;
  }

  private static List<Router> masterRouters(HandoverContext context, List<Instance> backups) {
    return backups.stream()
        .flatMap(backup -> Stream.ofNullable(context.instances().masters().routerOf(backup)))
        .toList();
  }
}
