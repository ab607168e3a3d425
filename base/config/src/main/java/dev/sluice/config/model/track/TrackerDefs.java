package dev.sluice.config.model.track;

import java.util.List;

/**
 * The trackers that VRRP instances can use, and the groups that static objects follow.
 *
 * @param scripts every {@code vrrp_script} that something tracks and that can run, in order of
 *     definition
 * @param programs those that something tracks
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

  /** Nothing. */
  public static TrackerDefs none() {
    return NONE;
  }
}
