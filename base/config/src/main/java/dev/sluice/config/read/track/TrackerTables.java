package dev.sluice.config.read.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import java.util.Map;

/** {@code track_file}, {@code vrrp_track_process}, {@code bfd_instance}. */
final class TrackerTables {
  static final Block<TrackFileBuilder> FILE = Block.named("track_file");
  static final Block<TrackProcessBuilder> PROCESS = Block.named("vrrp_track_process");
  static final Block<BfdBuilder> BFD = Block.named("bfd_instance");

  private TrackerTables() {}

  private static void file() {
    FILE.row("file", Types.text("PATH"), (b, v) -> b.file = v)
        .absentIsError()
        .meaning("The file that holds the number. Required.");
    FILE.row(
            "weight",
            Types.weight(254),
            (b, v) -> {
              b.weight = v.value();
              b.reverse = v.reverse();
            })
        .standard("1")
        .meaning("Multiplier for the number; with 0, any number other than 0 is a failure.");
    FILE.rowAt("init_file", Types.flag(), TrackerTables::initFile)
        .meaning("[VALUE] [overwrite]: the file is created at the start.");
  }

  private static void initFile(TrackFileBuilder b, Boolean present, Args args) {
    b.initialValue = 0;
    Word word;
    while ((word = args.poll()) != null) {
      if (word.text().equals("overwrite")) {
        b.overwrite = true;
      } else if (word.text().matches("-?\\d{1,9}")) {
        b.initialValue = Integer.valueOf(word.text());
      } else {
        args.invalid(
            word,
            "unknown-option",
            "init_file does not know '" + word.text() + "'",
            "[VALUE] [overwrite]");
      }
    }
  }

  private static void process() {
    PROCESS
        .row("process", Types.process(), (b, v) -> b.command = v)
        .meaning("Name, or path, and the parameters that the process must have. Required.");
    PROCESS
        .row(
            "param_match",
            Types.optional(
                Types.oneOf(
                    Map.of(
                        "initial",
                        TrackProcess.Match.INITIAL,
                        "partial",
                        TrackProcess.Match.PARTIAL)),
                TrackProcess.Match.EXACT),
            (b, v) -> b.match = v)
        .standard("exact, when parameters are given,")
        .meaning(
            "partial: the process may have further parameters; initial: the last one may"
                + " also be longer. Without a value: exactly these parameters, or none.");
    PROCESS
        .flag("full_command", b -> b.fullCommand = true)
        .meaning("Compare the whole command, not the process's short name.");
    PROCESS
        .row(
            "weight",
            Types.weight(254),
            (b, v) -> {
              b.weight = v.value();
              b.reverse = v.reverse();
            })
        .standard("0")
        .meaning("Added to the priority; 0: a FAULT.");
    PROCESS
        .row("quorum", Types.longInteger(1, 65535), (b, v) -> b.quorum = v.intValue())
        .standard("1")
        .meaning("The minimum number of processes.");
    PROCESS
        .row("quorum_max", Types.longInteger(0, 65535), (b, v) -> b.quorumMax = v.intValue())
        .standard("unlimited")
        .meaning("The maximum number of processes.");
    PROCESS
        .row(
            "delay",
            Types.seconds("0.000001", "3600"),
            (b, v) -> {
              b.terminateDelay = v;
              b.forkDelay = v;
            })
        .standard("0")
        .meaning("Seconds before a change takes effect.");
    PROCESS
        .row("terminate_delay", Types.seconds("0.000001", "3600"), (b, v) -> b.terminateDelay = v)
        .standard("0")
        .meaning("Seconds before a process exit takes effect.");
    PROCESS
        .row("fork_delay", Types.seconds("0.000001", "3600"), (b, v) -> b.forkDelay = v)
        .standard("0")
        .meaning("Seconds before a process start takes effect.");
  }

  private static void bfd() {
    BFD.row("neighbor_ip", Types.address(), (b, v) -> b.neighbour = v)
        .alias("neighbour_ip")
        .meaning("The neighbour's address. Required.");
    BFD.rowAt(
            "source_ip",
            Types.address(),
            (b, v, a) -> {
              b.source = v;
              b.sourceAt = a.end();
            })
        .standard("the kernel's choice")
        .meaning("Our address, of the same family.");
    BFD.row("min_rx", Types.milliseconds(1, 4294967), (b, v) -> b.minRx = v)
        .standard("10")
        .meaning("Minimum receive interval, in milliseconds.");
    BFD.row("min_tx", Types.milliseconds(1, 4294967), (b, v) -> b.minTx = v)
        .standard("10")
        .meaning("Minimum transmit interval, in milliseconds.");
    BFD.row("idle_tx", Types.milliseconds(1000, 4294967), (b, v) -> b.idleTx = v)
        .standard("1000")
        .meaning("Milliseconds between packets while the session is not up.");
    BFD.row("multiplier", Types.longInteger(1, 255), (b, v) -> b.multiplier = v.intValue())
        .standard("5")
        .meaning("Missed packets after which the session is down.");
    BFD.flag("passive", b -> b.passive = true)
        .meaning("Wait for the neighbour to start the session.");
    BFD.row("ttl", Types.longInteger(1, 255), (b, v) -> b.ttl = v.intValue())
        .alias("hoplimit")
        .standard("255")
        .meaning("TTL of sent packets.");
    BFD.row("max_hops", Types.longInteger(-1, 255), (b, v) -> b.maxHops = v.intValue())
        .standard("0")
        .meaning("Hops that a packet may have taken; 255: not checked.");
    BFD.row("multihop", Types.optionalBool(), (b, v) -> b.multihop = v)
        .since("2.4")
        .standard("off")
        .meaning("Use port 4784 instead of 3784.");
    BfdAuthenticationLines.declare();
    BFD.row(
            "weight",
            Types.weight(253),
            (b, v) -> {
              b.weight = v.value();
              b.reverse = v.reverse();
            })
        .standard("0")
        .meaning("Added to the priority; 0: a FAULT.");
    BFD.flag("vrrp", b -> b.vrrp = true).meaning("Report the session's state to VRRP.");
    BFD.flag("checker", b -> b.checker = true).meaning("Report the session's state to checkers.");
  }

  static {
    file();
    process();
    bfd();
  }
}
