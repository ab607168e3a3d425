package dev.sluice.config.read.track;

import dev.sluice.config.read.address.InterfaceNameValidator;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.linux.SpellingSuggestions;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Declares the {@code track_*} blocks, such as {@code track_script}, that VRRP instances and sync
 * groups share. Each line is checked against the trackers defined above it, and is added to the
 * owner's {@link TrackerReferences}.
 */
public final class TrackBlockKeywords {
  private TrackBlockKeywords() {}

  public static <B extends ParsedValues> void addTo(
      KeywordTable<B> table, Function<B, TrackerReferences> trackersOf) {
    table
        .lines(
            "track_interface",
            "INTERFACE [weight N [reverse]]",
            (b, args) -> parseInterfaceLine(trackersOf.apply(b), args))
        .meaning("Interfaces whose failure is a FAULT, or lowers the priority.");
    table
        .lines(
            "track_script",
            "SCRIPT [weight N [reverse|noreverse]]",
            (b, args) -> {
              TrackerReferences t = trackersOf.apply(b);
              parseTrackerLine(t, args, 253, "vrrp_script", t.defined.scripts, t.scripts);
            })
        .meaning("vrrp_scripts whose failure is a FAULT, or changes the priority.");
    table
        .lines(
            "track_file",
            "FILE [weight N [reverse]]",
            (b, args) -> {
              TrackerReferences t = trackersOf.apply(b);
              parseTrackerLine(t, args, 254, "track_file", t.defined.files, t.files);
            })
        .meaning("track_files whose number changes the priority.");
    table
        .lines(
            "track_process",
            "PROCESS [weight N [reverse]]",
            (b, args) -> {
              TrackerReferences t = trackersOf.apply(b);
              parseTrackerLine(
                  t, args, 254, "vrrp_track_process", t.defined.processes, t.processes);
            })
        .meaning("vrrp_track_processes whose absence is a FAULT, or changes the priority.");
    table
        .lines(
            "track_program",
            "PROGRAM [weight N [reverse]]",
            (b, args) -> {
              TrackerReferences t = trackersOf.apply(b);
              parseTrackerLine(
                  t, args, 253, TrackProgramBuilder.KEYWORD, t.defined.programs, t.programs);
            })
        .since("sluice")
        .meaning("vrrp_track_programs whose failure lowers the priority, or is a FAULT.");
    table
        .lines(
            "track_bfd",
            "BFD [weight N [reverse]] [fused]",
            (b, args) -> {
              TrackerReferences t = trackersOf.apply(b);
              parseTrackerLine(t, args, 253, TrackLineParser.BFD, t.defined.bfds, t.bfds);
            })
        .meaning(
            "bfd_instances whose failure is a FAULT, or changes the priority. With fused"
                + " (sluice only), a BACKUP takes over immediately when the session with the"
                + " master times out.");
  }

  private static void parseInterfaceLine(TrackerReferences trackers, LineArguments args) {
    TrackLineParser.Line line = TrackLineParser.read(args, 253, "interface");
    if (line == null || line.faulty() || reportIfDuplicate(trackers, args, "interface", line)) {
      return;
    }
    InterfaceNameValidator.check(args.context(), line.name());
    trackers.interfaces.add(
        new TrackerReferences.Tracked(line.name().text(), line.weight(), line.name().at()));
  }

  /**
   * Parses a line that refers to a tracker defined above it, and adds the reference to {@code
   * into}.
   *
   * @param limit the maximum absolute value of the weight
   */
  private static void parseTrackerLine(
      TrackerReferences trackers,
      LineArguments args,
      int limit,
      String kind,
      Map<String, ? extends TrackerBuilder> defined,
      List<TrackerReferences.Tracked> into) {
    TrackLineParser.Line line = TrackLineParser.read(args, limit, kind);
    if (line == null) {
      return;
    }
    String name = line.name().text();
    TrackerBuilder tracker = defined.get(name);
    if (tracker == null) {
      trackers.defined.unresolvedReferences.add(kind + ' ' + name);
      args.diagnostics()
          .error(
              line.name().at(),
              "unknown-tracker",
              args.context().describeMissingBlock(kind, name, " above this line"),
              "ignored",
              args.context().wasDropped(kind, name)
                  ? "fix that block"
                  : SpellingSuggestions.forConfigKeyword(name, defined.keySet())
                      .map(near -> "did you mean '" + near + "'?")
                      .orElse("a tracker must be defined before the block that names it"));
      return;
    }
    tracker.used = true;
    if (line.faulty() || reportIfDuplicate(trackers, args, kind, line)) {
      return;
    }
    into.add(new TrackerReferences.Tracked(name, line.weight(), line.name().at()));
    if (line.fused()) {
      trackers.fused.add(name);
    }
  }

  private static boolean reportIfDuplicate(
      TrackerReferences trackers, LineArguments args, String kind, TrackLineParser.Line line) {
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
