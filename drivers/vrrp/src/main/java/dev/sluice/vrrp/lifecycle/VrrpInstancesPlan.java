package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.TrackerRules;
import dev.sluice.vrrp.machine.TrackerSpec;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP instances and sync groups that should run, in the form that {@link VrrpLifecycle#apply}
 * takes. {@link #of} derives the plan from the configuration, and resolves each instance's
 * settings, sync group and trackers.
 *
 * @param instances the instances in configuration order, with unique names
 * @param scripts the names of the defined scripts, which are the only ones that will report results
 */
public record VrrpInstancesPlan(
    List<Instance> instances, List<GroupSpec> groups, Set<String> scripts) {
  public VrrpInstancesPlan {
    instances = List.copyOf(instances);
    groups = List.copyOf(groups);
    scripts = Set.copyOf(scripts);
  }

  /**
   * The plan of one instance.
   *
   * @param group the name of its sync group, or null if it has none
   * @param trackers the objects whose state affects its priority or puts it into FAULT: its own
   *     trackers, those of its sync group, and the data plane (the kernel's forwarding code) if it
   *     depends on that
   */
  public record Instance(
      VrrpInstance config,
      InstanceSettings settings,
      @Nullable String group,
      List<TrackerSpec> trackers) {
    public Instance {
      trackers = List.copyOf(trackers);
    }
  }

  /** Derives the plan from the desired configuration. */
  public static VrrpInstancesPlan of(DesiredVrrpConfig desired) {
    Map<String, VrrpSyncGroup> groupOf = new LinkedHashMap<>();
    for (VrrpSyncGroup group : desired.syncGroups()) {
      group.members().forEach(member -> groupOf.putIfAbsent(member, group));
    }
    Map<String, Instance> plans = new LinkedHashMap<>();
    for (VrrpInstance config : desired.instances()) {
      VrrpSyncGroup group = groupOf.get(config.name());
      // Members of a sync group move together. If one member needs the data plane, the others must
      // also lose priority without it, or they would wait for a member that cannot follow.
      PlaneDependency plane = desired.planeDependencies().get(config.name());
      if (plane == null
          && group != null
          && group.members().stream().anyMatch(desired.planeDependencies()::containsKey)) {
        plane = PlaneDependency.SOME_ADDRESSES;
      }
      plans.putIfAbsent(config.name(), plan(config, group, plane));
    }
    return new VrrpInstancesPlan(
        List.copyOf(plans.values()),
        desired.syncGroups().stream()
            .map(group -> new GroupSpec(group.name(), group.members()))
            .toList(),
        desired.scripts().stream().map(VrrpScript::name).collect(Collectors.toSet()));
  }

  private static Instance plan(
      VrrpInstance config, @Nullable VrrpSyncGroup group, @Nullable PlaneDependency plane) {
    List<TrackerSpec> trackers = new ArrayList<>(TrackerRules.trackersOf(config, group));
    if (plane != null) {
      trackers.add(TrackerSpec.plane(plane));
    }
    return new Instance(
        config,
        InstanceSettings.of(config, group != null),
        group == null ? null : group.name(),
        trackers);
  }
}
