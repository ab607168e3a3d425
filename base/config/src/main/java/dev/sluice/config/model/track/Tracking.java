package dev.sluice.config.model.track;

import dev.sluice.config.model.keyword.SetBy;
import java.util.List;

/** The trackers of an instance or a sync group: they change its priority, or put it into FAULT. */
public record Tracking(
    @SetBy("track_interface") List<TrackedInterface> interfaces,
    @SetBy("track_script") List<TrackedScript> scripts,
    @SetBy("track_file") List<TrackedObject> files,
    @SetBy("track_process") List<TrackedObject> processes,
    @SetBy("track_bfd") List<TrackedObject> bfds,
    @SetBy("track_program") List<TrackedObject> programs) {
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

  /** Creates a set without tracked programs, which only sluice supports. */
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
