package dev.sluice.config.read.track;

import static dev.sluice.config.read.track.TrackFileBuilder.NUMBER_FILE;
import static dev.sluice.config.read.track.TrackProcessBuilder.PROCESS;
import static dev.sluice.config.read.track.TrackProgramBuilder.PORTS;
import static dev.sluice.config.read.track.VrrpScriptBuilder.SCRIPT;

import dev.sluice.config.read.BlockNameReader;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import org.jspecify.annotations.Nullable;

/**
 * Declares the top-level blocks that define trackers: the scripts, processes, files, BFD sessions
 * and programs that VRRP instances and health checks can monitor. Each finished block is registered
 * in {@link DefinedTrackers}.
 */
public final class TrackerDefinitionBlocks {
  private TrackerDefinitionBlocks() {}

  public static void add(KeywordTable<ConfigurationBuilder> root) {
    root.block(
            "vrrp_script",
            "NAME",
            VrrpScriptBuilder.TABLE,
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(b.trackers.scripts.keySet(), args, "vrrp_script");
              return name == null ? null : new VrrpScriptBuilder(name.text(), name.at());
            },
            TrackerDefinitionBlocks::closeScript)
        .meaning("A command whose result changes priorities.");
    root.block(
            "vrrp_track_process",
            "NAME",
            TrackProcessBuilder.TABLE,
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(
                      b.trackers.processes.keySet(), args, "vrrp_track_process");
              return name == null ? null : new TrackProcessBuilder(name.text(), name.at());
            },
            (b, child, context) -> {
              if (!child.has(PROCESS)) {
                BlockNameReader.reportMissingKeyword(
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
              ConfigToken name =
                  BlockNameReader.readUniqueName(b.trackers.files.keySet(), args, "track_file");
              return name == null ? null : new TrackFileBuilder(name.text(), name.at());
            },
            (b, child, context) -> {
              if (!child.has(NUMBER_FILE)) {
                BlockNameReader.reportMissingKeyword(
                    context, child, child.at, "track_file " + child.name, "file");
              } else {
                b.trackers.files.put(child.name, child);
              }
            })
        .alias("vrrp_track_file")
        .meaning("A file whose number changes priorities.");
    root.block(
            "bfd_instance",
            "NAME",
            BfdInstanceBuilder.TABLE,
            TrackerDefinitionBlocks::openBfd,
            (b, child, context) -> b.trackers.bfds.put(child.name, child))
        .meaning("A BFD session with another machine, which VRRP instances and BFD_CHECK follow.");
    root.block(
            TrackProgramBuilder.KEYWORD,
            "NAME",
            TrackProgramBuilder.TABLE,
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(
                      b.trackers.programs.keySet(), args, TrackProgramBuilder.KEYWORD);
              return name == null
                  ? null
                  : new TrackProgramBuilder(b.global, name.text(), name.at());
            },
            TrackerDefinitionBlocks::closeProgram)
        .since("sluice")
        .meaning(
            "A program on this machine, such as nginx, whose health checks change priorities.");
  }

  private static void closeScript(
      ConfigurationBuilder b, VrrpScriptBuilder child, ParseContext context) {
    if (!child.has(SCRIPT)) {
      BlockNameReader.reportMissingKeyword(
          context, child, child.at, "vrrp_script " + child.name, "script");
    } else if (!ValueTypes.NO_USER.equals(child.user())) {
      b.trackers.scripts.put(child.name, child);
    }
  }

  private static void closeProgram(
      ConfigurationBuilder b, TrackProgramBuilder child, ParseContext context) {
    if (child.has(PORTS)) {
      b.trackers.programs.put(child.name, child);
    } else {
      BlockNameReader.reportMissingKeyword(
          context, child, child.at, TrackProgramBuilder.KEYWORD + " " + child.name, "port");
    }
  }

  private static @Nullable BfdInstanceBuilder openBfd(ConfigurationBuilder b, LineArguments args) {
    ConfigToken name =
        BlockNameReader.readUniqueName(b.trackers.bfds.keySet(), args, "bfd_instance");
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
    return new BfdInstanceBuilder(name.text(), name.at());
  }
}
