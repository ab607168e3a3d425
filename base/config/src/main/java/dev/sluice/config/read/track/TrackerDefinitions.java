package dev.sluice.config.read.track;

import static dev.sluice.config.read.track.ProgramBuilder.PORTS;
import static dev.sluice.config.read.track.ScriptBuilder.SCRIPT;
import static dev.sluice.config.read.track.TrackFileBuilder.NUMBER_FILE;
import static dev.sluice.config.read.track.TrackProcessBuilder.PROCESS;

import dev.sluice.config.read.BlockNames;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import org.jspecify.annotations.Nullable;

/** Blocks of the outermost level that define what instances and checks follow. */
public final class TrackerDefinitions {
  private TrackerDefinitions() {}

  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "vrrp_script",
            "NAME",
            ScriptBuilder.TABLE,
            (b, args) -> {
              Word name = BlockNames.claim(b.trackers.scripts.keySet(), args, "vrrp_script");
              return name == null ? null : new ScriptBuilder(name.text(), name.at());
            },
            TrackerDefinitions::closeScript)
        .meaning("A command whose result changes priorities.");
    root.block(
            "vrrp_track_process",
            "NAME",
            TrackProcessBuilder.TABLE,
            (b, args) -> {
              Word name =
                  BlockNames.claim(b.trackers.processes.keySet(), args, "vrrp_track_process");
              return name == null ? null : new TrackProcessBuilder(name.text(), name.at());
            },
            (b, child, context) -> {
              if (!child.has(PROCESS)) {
                BlockNames.leftOut(
                    context, child, child.at, "vrrp_track_process " + child.name, "process");
              } else {
                b.trackers.processes.put(child.name, child);
              }
            })
        .meaning("Processes whose presence changes priorities.");
    root.block(
            "track_file",
            "NAME",
            TrackFileBuilder.TABLE,
            (b, args) -> {
              Word name = BlockNames.claim(b.trackers.files.keySet(), args, "track_file");
              return name == null ? null : new TrackFileBuilder(name.text(), name.at());
            },
            (b, child, context) -> {
              if (!child.has(NUMBER_FILE)) {
                BlockNames.leftOut(context, child, child.at, "track_file " + child.name, "file");
              } else {
                b.trackers.files.put(child.name, child);
              }
            })
        .alias("vrrp_track_file")
        .meaning("A file whose number changes priorities.");
    root.block(
            "bfd_instance",
            "NAME",
            BfdBuilder.TABLE,
            TrackerDefinitions::openBfd,
            (b, child, context) -> b.trackers.bfds.put(child.name, child))
        .meaning("A BFD session with another machine, which VRRP instances and BFD_CHECK follow.");
    root.block(
            ProgramBuilder.KEYWORD,
            "NAME",
            ProgramBuilder.TABLE,
            (b, args) -> {
              Word name =
                  BlockNames.claim(b.trackers.programs.keySet(), args, ProgramBuilder.KEYWORD);
              return name == null ? null : new ProgramBuilder(b.global, name.text(), name.at());
            },
            TrackerDefinitions::closeProgram)
        .since("sluice")
        .meaning(
            "A program on this machine, such as nginx, whose health checks change priorities.");
  }

  private static void closeScript(ConfigurationBuilder b, ScriptBuilder child, Context context) {
    if (!child.has(SCRIPT)) {
      BlockNames.leftOut(context, child, child.at, "vrrp_script " + child.name, "script");
    } else if (!Types.NO_USER.equals(child.user())) {
      b.trackers.scripts.put(child.name, child);
    }
  }

  private static void closeProgram(ConfigurationBuilder b, ProgramBuilder child, Context context) {
    if (child.has(PORTS)) {
      b.trackers.programs.put(child.name, child);
    } else {
      BlockNames.leftOut(
          context, child, child.at, ProgramBuilder.KEYWORD + " " + child.name, "port");
    }
  }

  private static @Nullable BfdBuilder openBfd(ConfigurationBuilder b, Args args) {
    Word name = BlockNames.claim(b.trackers.bfds.keySet(), args, "bfd_instance");
    if (name == null) {
      return null;
    }
    if (name.text().length() > 31) {
      args.diagnostics()
          .error(
              name.at(),
              "too-long",
              "the name '" + name.text() + "' is longer than 31 characters",
              "the bfd_instance is skipped",
              "");
      return null;
    }
    return new BfdBuilder(name.text(), name.at());
  }
}
