package dev.sluice.report.dump;

import dev.sluice.bfd.BfdState;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.machine.ScriptHealth;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Writes the sections of {@code keepalived.data} about what can change the state of a VRRP
 * instance: sync groups, and the tracked scripts, files, processes and BFD sessions. {@link
 * KeepalivedDumpWriter} calls it.
 */
final class TrackerDumpSections {
  private TrackerDumpSections() {}

  static void write(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    groups(input, out);
    scripts(input, out);
    files(input, out);
    processes(input, out);
    sessions(input, out);
  }

  private static void groups(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    if (input.vrrp().groups().isEmpty()) {
      return;
    }
    out.section("VRRP Sync groups");
    for (VrrpSnapshot.Group g : input.vrrp().groups()) {
      out.topLevel("VRRP Sync Group = " + g.name() + ", " + g.state());
      out.property(
          "Num member fault "
              + members(input, g, "FAULT")
              + ", num member init "
              + members(input, g, "INIT"));
      out.list("VRRP member instances", g.members());
      input.configuration().syncGroups().stream()
          .filter(c -> c.name().equals(g.name()))
          .findFirst()
          .ifPresent(c -> groupSettings(c, input, out));
    }
  }

  private static void groupSettings(
      VrrpSyncGroup c, KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    out.list(
        "Tracked interfaces",
        c.tracking().interfaces().stream()
            .map(t ->
                t.interfaceName()
                    + VrrpInstanceDumpSection.weight(" weight ", t.weight(), t.reverse()))
            .toList());
    out.list(
        "Tracked scripts",
        c.tracking().scripts().stream()
            .map(t ->
                t.script() + VrrpInstanceDumpSection.weight(" weight ", t.weight(), t.reverse()))
            .toList());
    out.property(
        "Using smtp notification", DumpValueFormatter.yesOrNo(c.notification().smtpAlert()));
    VrrpInstanceDumpSection.transitions(out, c.notification().scripts(), input);
  }

  private static long members(KeepalivedDumpSnapshot input, VrrpSnapshot.Group g, String state) {
    return input.vrrp().instances().stream()
        .filter(i -> g.members().contains(i.name()) && i.state().name().equals(state))
        .count();
  }

  private static void scripts(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    List<VrrpScript> scripts = input.configuration().trackers().scripts();
    if (scripts.isEmpty()) {
      return;
    }
    out.section("VRRP Scripts");
    for (VrrpScript s : scripts) {
      VrrpSnapshot.Script snapshot =
          input.vrrp().scripts().stream()
              .filter(x -> x.name().equals(s.name()))
              .findFirst()
              .orElse(new VrrpSnapshot.Script(s.name(), ScriptHealth.Status.UNKNOWN, "", null, 0));
      boolean up = snapshot.status() == ScriptHealth.Status.UP;
      Script command = s.script();
      out.topLevel("VRRP Script = " + s.name());
      out.property("Command", command.quoted());
      out.property("Interval", span(s.interval()));
      out.property("Timeout", span(s.timeout()));
      out.property("Weight", VrrpInstanceDumpSection.weight("", s.weight(), s.reverse()));
      out.property("Rise", s.rise());
      out.property("Fall", s.fall());
      // keepalived dumps a running count; only whether it has reached "rise" is known here.
      out.property("Result", up ? s.rise() + s.fall() - 1 : 0);
      out.property("Insecure", "no");
      out.property("Init state", s.initFail() ? "failed" : "unknown");
      out.property("Status", status(snapshot.status()));
      out.property(
          "Script uid:gid",
          DumpValueFormatter.uidAndGid(
              command.user(), input.configuration().global().scripts().user()));
      out.property("VRRP instances :");
      out.property("Tracking instances :");
      trackedBy(
          input,
          out,
          i ->
              i.tracking().scripts().stream()
                  .filter(t -> t.script().equals(s.name()))
                  .map(t -> VrrpInstanceDumpSection.weight(", weight ", t.weight(), t.reverse()))
                  .toList());
      out.property("State", "idle");
    }
  }

  private static String status(ScriptHealth.Status status) {
    return switch (status) {
      case UP -> "GOOD";
      case DOWN -> "BAD";
      case UNKNOWN -> "INIT";
    };
  }

  private static String span(Duration span) {
    return span.toNanosPart() == 0
        ? span.toSeconds() + " sec"
        : DumpValueFormatter.seconds(span) + " sec";
  }

  private static void files(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    List<TrackFile> files = input.configuration().trackers().files();
    if (files.isEmpty()) {
      return;
    }
    out.section("VRRP Track files");
    for (TrackFile f : files) {
      out.topLevel("Track file = " + f.name());
      out.property("File", f.file());
      out.property("Weight", VrrpInstanceDumpSection.weight("", f.weight(), f.reverse()));
      out.property("Tracking instances :");
      trackedBy(input, out, i -> weights(i.tracking().files(), f.name()));
    }
  }

  private static void processes(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    List<TrackProcess> processes = input.configuration().trackers().processes();
    if (processes.isEmpty()) {
      return;
    }
    out.section("VRRP Track processes");
    for (TrackProcess p : processes) {
      out.topLevel("VRRP Track process = " + p.name());
      out.property("Process", String.join(" ", p.command()));
      out.property("Min processes", p.quorum());
      if (p.quorumMax() != Integer.MAX_VALUE) {
        out.property("Max processes", p.quorumMax());
      }
      out.property("Weight", VrrpInstanceDumpSection.weight("", p.weight(), p.reverse()));
      out.property("Terminate delay", DumpValueFormatter.seconds(p.terminateDelay()) + "s");
      out.property("Fork delay", DumpValueFormatter.seconds(p.forkDelay()) + "s");
      out.property("Full command", p.fullCommand());
      out.property("Tracking instances :");
      trackedBy(input, out, i -> weights(i.tracking().processes(), p.name()));
    }
  }

  private static void sessions(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    List<BfdInstance> sessions =
        input.configuration().trackers().bfdInstances().stream()
            .filter(b -> b.clients().vrrp())
            .toList();
    if (sessions.isEmpty()) {
      return;
    }
    out.section("VRRP Track BFDs");
    for (BfdInstance b : sessions) {
      out.topLevel("VRRP Track BFD = " + b.name());
      out.property(
          "Weight",
          VrrpInstanceDumpSection.weight("", b.clients().weight(), b.clients().reverse()));
      out.property("Bfd is " + (input.bfd(b.name()) == BfdState.UP ? "up" : "down"));
      out.property("Tracking instances :");
      trackedBy(input, out, i -> weights(i.tracking().bfds(), b.name()));
    }
  }

  private static List<String> weights(List<TrackedObject> tracked, String name) {
    return tracked.stream()
        .filter(t -> t.name().equals(name))
        .map(t -> VrrpInstanceDumpSection.weight(", weight ", t.weight(), t.reverse()))
        .toList();
  }

  private static void trackedBy(
      KeepalivedDumpSnapshot input,
      DumpTextBuilder out,
      Function<VrrpInstance, List<String>> weights) {
    for (VrrpInstance i : input.configuration().vrrpInstances()) {
      weights.apply(i).forEach(weight -> out.item(i.name() + weight));
    }
  }
}
