package dev.sluice.config.model.track;

import java.util.List;

/** The trackers of an instance or a sync group: they change its priority, or put it into FAULT. */
public record Tracking(
    List<TrackedInterface> interfaces,
    List<TrackedScript> scripts,
    List<TrackedObject> files,
    List<TrackedObject> processes,
    List<TrackedObject> bfds,
    List<TrackedObject> programs) {
  private static final Tracking NONE =
      new Tracking(List.of(), List.of(), List.of(), List.of(), List.of());

  public Tracking {
    interfaces = List.copyOf(interfaces);
    scripts = List.copyOf(scripts);
    files = List.copyOf(files);
    processes = List.copyOf(processes);
    bfds = List.copyOf(bfds);
    programs = List.copyOf(programs);
  }

  /** The trackers that keepalived knows. */
  public Tracking(
      List<TrackedInterface> interfaces,
      List<TrackedScript> scripts,
      List<TrackedObject> files,
      List<TrackedObject> processes,
      List<TrackedObject> bfds) {
    this(interfaces, scripts, files, processes, bfds, List.of());
  }

  /** Nothing is tracked. */
  public static Tracking none() {
    return NONE;
  }
}
