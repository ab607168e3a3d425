package dev.sluice.config.model.track;

import java.util.List;

/**
 * The definitions of the trackers that VRRP instances can use, and the {@code track_group} blocks
 * to which static addresses, routes and rules refer.
 *
 * @param scripts every {@code vrrp_script} that is tracked and can run, in order of definition
 * @param programs every {@code vrrp_track_program} that is tracked
 */
public record TrackerDefs(
    List<VrrpScript> scripts,
    List<TrackFile> files,
    List<TrackProcess> processes,
    List<TrackProgram> programs,
    List<BfdInstance> bfdInstances,
    List<TrackGroup> groups) {
  private static final TrackerDefs NONE =
      new TrackerDefs(List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

  public TrackerDefs {
    scripts = List.copyOf(scripts);
    files = List.copyOf(files);
    processes = List.copyOf(processes);
    programs = List.copyOf(programs);
    bfdInstances = List.copyOf(bfdInstances);
    groups = List.copyOf(groups);
  }

  public static TrackerDefs none() {
    return NONE;
  }
}
