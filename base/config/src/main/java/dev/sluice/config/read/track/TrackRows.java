package dev.sluice.config.read.track;

import dev.sluice.config.read.address.InterfaceNames;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.linux.Suggestion;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** The {@code track_*} rows that instances and groups share. */
public final class TrackRows {
  private TrackRows() {}

  public static <B> void rows(Block<B> table, Function<B, Trackers> of) {
    table
        .lines(
            "track_interface",
            "INTERFACE [weight N [reverse]]",
            _ -> {},
            (b, args) -> interfaceLine(of.apply(b), args))
        .meaning("Interfaces whose failure is a FAULT, or lowers the priority.");
    table
        .lines(
            "track_script",
            "SCRIPT [weight N [reverse|noreverse]]",
            _ -> {},
            (b, args) -> {
              Trackers t = of.apply(b);
              String name = line(t, args, 253, "vrrp_script", t.config.scripts.keySet(), t.scripts);
              ScriptBuilder script = name == null ? null : t.config.scripts.get(name);
              if (script != null) {
                script.used = true;
              }
            })
        .meaning("vrrp_scripts whose failure is a FAULT, or changes the priority.");
    table
        .lines(
            "track_file",
            "FILE [weight N [reverse]]",
            _ -> {},
            (b, args) -> {
              Trackers t = of.apply(b);
              String name = line(t, args, 254, "track_file", t.config.trackFiles.keySet(), t.files);
              TrackFileBuilder file = name == null ? null : t.config.trackFiles.get(name);
              if (file != null) {
                file.used = true;
              }
            })
        .meaning("track_files whose number changes the priority.");
    table
        .lines(
            "track_process",
            "PROCESS [weight N [reverse]]",
            _ -> {},
            (b, args) -> {
              Trackers t = of.apply(b);
              String name =
                  line(
                      t,
                      args,
                      254,
                      "vrrp_track_process",
                      t.config.trackProcesses.keySet(),
                      t.processes);
              TrackProcessBuilder process = name == null ? null : t.config.trackProcesses.get(name);
              if (process != null) {
                process.used = true;
              }
            })
        .meaning("vrrp_track_processes whose absence is a FAULT, or changes the priority.");
    table
        .lines(
            "track_program",
            "PROGRAM [weight N [reverse]]",
            _ -> {},
            (b, args) -> {
              Trackers t = of.apply(b);
              String name =
                  line(
                      t, args, 253, ProgramBuilder.KEYWORD, t.config.programs.keySet(), t.programs);
              ProgramBuilder program = name == null ? null : t.config.programs.get(name);
              if (program != null) {
                program.used = true;
              }
            })
        .since("sluice")
        .meaning("vrrp_track_programs whose failure lowers the priority, or is a FAULT.");
    table
        .lines(
            "track_bfd",
            "BFD [weight N [reverse]] [fused]",
            _ -> {},
            (b, args) -> {
              Trackers t = of.apply(b);
              String name = line(t, args, 253, TrackLines.BFD, t.config.bfds.keySet(), t.bfds);
              BfdBuilder bfd = name == null ? null : t.config.bfds.get(name);
              if (bfd != null) {
                bfd.usedByVrrp = true;
              }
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
    trackers.config.unknownDevice |= InterfaceNames.missing(args.context(), line.name());
    trackers.interfaces.add(
        new Trackers.Tracked(line.name().text(), line.weight(), line.name().at()));
  }

  /** Reads a line that names something defined above; its name, or null when it is dropped. */
  private static @org.jspecify.annotations.Nullable String line(
      Trackers trackers,
      Args args,
      int limit,
      String kind,
      Set<String> defined,
      List<Trackers.Tracked> into) {
    TrackLines.Line line = TrackLines.read(args, limit, kind);
    if (line == null) {
      return null;
    }
    String name = line.name().text();
    if (!defined.contains(name)) {
      trackers.config.askedTooEarly.add(kind + ' ' + name);
      args.diagnostics()
          .error(
              line.name().at(),
              "unknown-tracker",
              args.context().thereIsNo(kind, name, " above this line"),
              "ignored",
              args.context().leftOut(kind, name)
                  ? "fix that block"
                  : Suggestion.inFile(name, defined)
                      .map(near -> "did you mean '" + near + "'?")
                      .orElse("a tracker must be defined before the block that names it"));
      return null;
    }
    if (line.faulty() || duplicate(trackers, args, kind, line)) {
      return name;
    }
    into.add(new Trackers.Tracked(name, line.weight(), line.name().at()));
    if (line.fused()) {
      trackers.fused.add(name);
    }
    return name;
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
