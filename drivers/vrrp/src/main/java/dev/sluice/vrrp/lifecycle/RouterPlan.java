package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.Trackers;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The instances and sync groups that are to run.
 *
 * @param instances in the order of the file, no two with one name
 * @param scripts the names of the scripts that are defined, and so will report
 */
public record RouterPlan(List<Instance> instances, List<GroupSpec> groups, Set<String> scripts) {
  public RouterPlan {
    instances = List.copyOf(instances);
    groups = List.copyOf(groups);
    scripts = Set.copyOf(scripts);
  }

  /** An instance, whose trackers include those of its group and the plane. */
  public record Instance(
      VrrpInstance config,
      InstanceSettings settings,
      @Nullable String group,
      List<Tracked> trackers) {
    public Instance {
      trackers = List.copyOf(trackers);
    }
  }

  /** The plan of a configuration. */
  public static RouterPlan of(VrrpDesired desired) {
    Map<String, VrrpSyncGroup> groupOf = new LinkedHashMap<>();
    for (VrrpSyncGroup group : desired.syncGroups()) {
      group.members().forEach(member -> groupOf.putIfAbsent(member, group));
    }
    Map<String, Instance> plans = new LinkedHashMap<>();
    for (VrrpInstance config : desired.instances()) {
      VrrpSyncGroup group = groupOf.get(config.name());
      // Members move together: without the plane of one the others had nobody to go with.
      PlaneNeed plane = desired.planeNeeds().get(config.name());
      if (plane == null
          && group != null
          && group.members().stream().anyMatch(desired.planeNeeds()::containsKey)) {
        plane = PlaneNeed.SOME_ADDRESSES;
      }
      plans.putIfAbsent(config.name(), plan(config, group, plane));
    }
    return new RouterPlan(
        List.copyOf(plans.values()),
        desired.syncGroups().stream()
            .map(group -> new GroupSpec(group.name(), group.members()))
            .toList(),
        desired.scripts().stream().map(VrrpScript::name).collect(Collectors.toSet()));
  }

  private static Instance plan(
      VrrpInstance config, @Nullable VrrpSyncGroup group, @Nullable PlaneNeed plane) {
    List<Tracked> trackers = new ArrayList<>(Trackers.of(config, group));
    if (plane != null) {
      trackers.add(Tracked.plane(plane));
    }
    return new Instance(
        config,
        InstanceSettings.of(config, group != null),
        group == null ? null : group.name(),
        trackers);
  }
}
