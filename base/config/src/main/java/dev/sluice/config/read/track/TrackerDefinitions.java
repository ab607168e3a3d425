package dev.sluice.config.read.track;

import dev.sluice.config.read.BlockNames;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Word;
import org.jspecify.annotations.Nullable;

/** Blocks of the outermost level that define what instances and checks follow. */
public final class TrackerDefinitions {
  private TrackerDefinitions() {}

  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "vrrp_script",
            "NAME",
            ScriptTable.TABLE,
            (b, args) -> {
              Word name = BlockNames.claim(b.scripts.keySet(), args, "vrrp_script");
              return name == null ? null : new ScriptBuilder(name.text(), name.at());
            },
            TrackerDefinitions::closeScript)
        .meaning("A command whose result changes priorities.");
    root.block(
            "vrrp_track_process",
            "NAME",
            TrackerTables.PROCESS,
            (b, args) -> {
              Word name = BlockNames.claim(b.trackProcesses.keySet(), args, "vrrp_track_process");
              return name == null ? null : new TrackProcessBuilder(name.text(), name.at());
            },
            (b, child, context) -> {
              if (child.command.isEmpty()) {
                BlockNames.leftOut(
                    context, child, child.at, "vrrp_track_process " + child.name, "process");
              } else {
                b.trackProcesses.put(child.name, child);
              }
            })
        .meaning("Processes whose presence changes priorities.");
    root.block(
            "track_file",
            "NAME",
            TrackerTables.FILE,
            (b, args) -> {
              Word name = BlockNames.claim(b.trackFiles.keySet(), args, "track_file");
              return name == null ? null : new TrackFileBuilder(name.text(), name.at());
            },
            (b, child, context) -> {
              if (child.file == null) {
                BlockNames.leftOut(context, child, child.at, "track_file " + child.name, "file");
              } else {
                b.trackFiles.put(child.name, child);
              }
            })
        .alias("vrrp_track_file")
        .meaning("A file whose number changes priorities.");
    root.block(
            "bfd_instance",
            "NAME",
            TrackerTables.BFD,
            TrackerDefinitions::openBfd,
            (b, child, context) -> b.bfds.put(child.name, child))
        .meaning("A BFD session with another machine, which VRRP instances and BFD_CHECK follow.");
  }

  private static void closeScript(ConfigurationBuilder b, ScriptBuilder child, Context context) {
    if (child.command == null) {
      BlockNames.leftOut(context, child, child.at, "vrrp_script " + child.name, "script");
    } else if (!child.userFaulty) {
      b.scripts.put(child.name, child);
    }
  }

  private static @Nullable BfdBuilder openBfd(ConfigurationBuilder b, Args args) {
    Word name = BlockNames.claim(b.bfds.keySet(), args, "bfd_instance");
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
