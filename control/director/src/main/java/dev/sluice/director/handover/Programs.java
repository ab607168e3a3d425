package dev.sluice.director.handover;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.director.election.Instances;
import dev.sluice.director.election.Masters;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What {@code track_program} means for a move. A program serves the clients itself, so a director
 * fails them while it is down. Other trackers may fail by design, and only change the election.
 */
public final class Programs {
  private Programs() {}

  /**
   * A program of a group that is down on a director; null: none. Its priorities show that, as soon
   * as they show it to VRRP.
   *
   * @param routers the group's instances on that director
   */
  static @Nullable String down(Situation now, Group group, List<Router> routers) {
    return down(now.configuration().get(), group, routers);
  }

  private static @Nullable String down(Configuration file, Group group, List<Router> routers) {
    if (routers.stream().allMatch(router -> router.priority() >= router.fullPriority())) {
      return null;
    }
    return tracked(file, group.names())
        .filter(program -> routers.stream().anyMatch(router -> hasLost(router, program)))
        .max(Comparator.comparingInt(program -> Math.abs(program.weight())))
        .map(TrackedObject::name)
        .orElse(null);
  }

  /** Whether this director has instances, and each has lost a program or is in FAULT. */
  public static boolean areAllDown(Configuration file, Instances instances) {
    List<Group> groups = Group.of(instances.all());
    return !groups.isEmpty()
        && groups.stream()
            .allMatch(group ->
                group.members().stream().anyMatch(one -> one.state() == VrrpState.FAULT)
                    || down(file, group, group.among(instances.routers())) != null);
  }

  private static Stream<TrackedObject> tracked(Configuration file, List<String> instances) {
    return Stream.concat(
            file.vrrpInstances().stream()
                .filter(instance -> instances.contains(instance.name()))
                .map(VrrpInstance::tracking),
            file.syncGroups().stream()
                .filter(group -> !Collections.disjoint(group.members(), instances))
                .map(VrrpSyncGroup::tracking))
        .map(Tracking::programs)
        .flatMap(List::stream)
        .filter(program -> program.weight() != 0 && !program.reverse());
  }

  private static boolean hasLost(Router router, TrackedObject program) {
    int lowered = Math.max(1, router.fullPriority() - Math.abs(program.weight()));
    return router.priority() <= lowered && lowered < router.fullPriority();
  }

  /** Ends the standby of a group whose master's program is down; null: there is none. */
  static @Nullable Plan relief(Situation now) {
    Masters masters = now.instances().masters();
    if (now.instances().all().stream()
        .noneMatch(one -> one.standsBackSince() != null && masters.isLowered(one))) {
      return null;
    }
    return now.groups().stream()
        .filter(group -> now.instances().isCurrent() && relieves(now, group))
        .findFirst()
        .map(group -> Plan.of(Plan.Direction.COME_BACK, now.forReturn(false), group, null))
        .orElse(null);
  }

  /** {@link MoveRule#RELIEVE} cannot stop a director that forwards all, so nobody is asked. */
  private static boolean relieves(Situation now, Group group) {
    return group.standsBack()
        && group.outranksMaster()
        && down(now, group, masters(now, group.members())) != null
        && down(now, group, group.among(now.instances().routers())) == null
        && !now.cannotForward(group)
        && Collections.disjoint(group.addresses(), now.readiness().unforwarded().keySet())
        && now.floating().of(group.names()).obstacle() == null;
  }

  private static List<Router> masters(Situation now, List<Instance> backups) {
    return backups.stream()
        .flatMap(backup -> Stream.ofNullable(now.instances().masters().routerOf(backup)))
        .toList();
  }
}
