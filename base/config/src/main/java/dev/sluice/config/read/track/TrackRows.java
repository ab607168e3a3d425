package dev.sluice.config.read.track;

import dev.sluice.config.read.address.InterfaceNames;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Values;
import dev.sluice.linux.Suggestion;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The {@code track_*} rows that instances and groups share. */
public final class TrackRows {
  private TrackRows() {}

  public static <B extends Values> void rows(Block<B> table, Function<B, Trackers> of) {
    table
        .lines(
            "track_interface",
            "INTERFACE [weight N [reverse]]",
            (b, args) -> interfaceLine(of.apply(b), args))
        .meaning("Interfaces whose failure is a FAULT, or lowers the priority.");
    table
        .lines(
            "track_script",
            "SCRIPT [weight N [reverse|noreverse]]",
            (b, args) -> {
              Trackers t = of.apply(b);
              line(t, args, 253, "vrrp_script", t.defined.scripts, t.scripts);
            })
        .meaning("vrrp_scripts whose failure is a FAULT, or changes the priority.");
    table
        .lines(
            "track_file",
            "FILE [weight N [reverse]]",
            (b, args) -> {
              Trackers t = of.apply(b);
              line(t, args, 254, "track_file", t.defined.files, t.files);
            })
        .meaning("track_files whose number changes the priority.");
    table
        .lines(
            "track_process",
            "PROCESS [weight N [reverse]]",
            (b, args) -> {
              Trackers t = of.apply(b);
              line(t, args, 254, "vrrp_track_process", t.defined.processes, t.processes);
            })
        .meaning("vrrp_track_processes whose absence is a FAULT, or changes the priority.");
    table
        .lines(
            "track_program",
            "PROGRAM [weight N [reverse]]",
            (b, args) -> {
              Trackers t = of.apply(b);
              line(t, args, 253, ProgramBuilder.KEYWORD, t.defined.programs, t.programs);
            })
        .since("sluice")
        .meaning("vrrp_track_programs whose failure lowers the priority, or is a FAULT.");
    table
        .lines(
            "track_bfd",
            "BFD [weight N [reverse]] [fused]",
            (b, args) -> {
              Trackers t = of.apply(b);
              line(t, args, 253, TrackLines.BFD, t.defined.bfds, t.bfds);
            })
        .meaning(
            "bfd_instances whose failure is a FAULT, or changes the priority. With fused"
                + " (sluice only), a BACKUP takes over immediately when the session with the"
                + " master times out.");
  }

  private static void interfaceLine(Trackers trackers, Args args) {
    TrackLines.Line line = TrackLines.read(args, 253, "interface");
    if (line == null || line.faulty() || duplicate(trackers, args, "interface", line)) {
      return;
    }
    InterfaceNames.check(args.context(), line.name());
    trackers.interfaces.add(
        new Trackers.Tracked(line.name().text(), line.weight(), line.name().at()));
  }

  /** Reads a line that names something defined above. */
  private static void line(
      Trackers trackers,
      Args args,
      int limit,
      String kind,
      Map<String, ? extends TrackerBuilder> defined,
      List<Trackers.Tracked> into) {
    TrackLines.Line line = TrackLines.read(args, limit, kind);
    if (line == null) {
      return;
    }
    String name = line.name().text();
    TrackerBuilder tracker = defined.get(name);
    if (tracker == null) {
      trackers.defined.askedTooEarly.add(kind + ' ' + name);
      args.diagnostics()
          .error(
              line.name().at(),
              "unknown-tracker",
              args.context().thereIsNo(kind, name, " above this line"),
              "ignored",
              args.context().leftOut(kind, name)
                  ? "fix that block"
                  : Suggestion.inFile(name, defined.keySet())
                      .map(near -> "did you mean '" + near + "'?")
                      .orElse("a tracker must be defined before the block that names it"));
      return;
    }
    tracker.used = true;
    if (line.faulty() || duplicate(trackers, args, kind, line)) {
      return;
    }
    into.add(new Trackers.Tracked(name, line.weight(), line.name().at()));
    if (line.fused()) {
      trackers.fused.add(name);
    }
  }

  private static boolean duplicate(
      Trackers trackers, Args args, String kind, TrackLines.Line line) {
    if (trackers.seen.putIfAbsent(kind + ' ' + line.name().text(), line.name().at()) == null) {
      return false;
    }
    args.diagnostics()
        .error(
            line.name().at(),
            "duplicate",
            kind + " '" + line.name().text() + "' is tracked twice",
            "ignored",
            "");
    return true;
  }
}
