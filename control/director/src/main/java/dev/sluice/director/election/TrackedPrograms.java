package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Finds the programs that VRRP instances track, directly or through their sync groups. */
public final class TrackedPrograms {
  private TrackedPrograms() {}

  /** Returns the {@code track_program} lines that apply to the named instances. */
  public static Stream<TrackedObject> of(Configuration config, List<String> instances) {
    return Stream.concat(
            config.vrrpInstances().stream()
                .filter(instance -> instances.contains(instance.name()))
                .map(VrrpInstance::tracking),
            config.syncGroups().stream()
                .filter(group -> !Collections.disjoint(group.members(), instances))
                .map(VrrpSyncGroup::tracking))
        .map(Tracking::programs)
        .flatMap(List::stream);
  }
}
