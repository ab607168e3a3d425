package dev.sluice.config.model.track;

import java.util.List;

/**
 * A {@code track_group} block: a named list of VRRP instances. A static address, route or rule
 * names the group to select the instances that track it.
 */
public record TrackGroup(String name, List<String> instances) {
  public TrackGroup {
    instances = List.copyOf(instances);
  }
}
