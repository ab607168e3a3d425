package dev.sluice.vrrp.driver;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.ScriptHealth;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerRules;
import dev.sluice.vrrp.machine.TrackerSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest state of every tracker. A tracker is a script, interface, file, process, program
 * or BFD session that VRRP instances monitor, and whose failure changes their priority or puts them
 * into FAULT.
 *
 * <p>The trackers run elsewhere, and their results arrive through {@link VrrpDriver}. This class
 * applies {@code rise} and {@code fall} to script results, and notifies the lifecycle when a state
 * changes. The lifecycle then reads the state through {@link #readingOf}.
 *
 * <p>{@link VrrpEventLoop} owns this object, and uses it only on the VRRP thread.
 */
final class TrackerStateTable {
  private final VrrpLifecycle<RunningInstance> lifecycle;
  private final InterfaceTable interfaces;
  private final VrrpListener listener;

  private final Map<String, ScriptState> scripts = new LinkedHashMap<>();

  /**
   * The latest reports for files, processes, programs and BFD sessions. The state of a tracked
   * interface is read from the interface table instead.
   */
  private final Map<Key, Report> latestReports = new LinkedHashMap<>();

  private record Key(Source source, String name) {}

  /** A tracker's state, its process count if it tracks processes, and a message for operators. */
  private record Report(TrackerReading reading, int processes, String evidence) {}

  private static final class ScriptState {
    VrrpScript config;
    ScriptHealth health;
    String evidence = "";
    @Nullable Instant since;
    long flaps;

    ScriptState(VrrpScript config) {
      this.config = config;
      this.health = ScriptHealth.initial(config.rise(), config.fall(), config.initFail());
    }
  }

  TrackerStateTable(
      VrrpLifecycle<RunningInstance> lifecycle, InterfaceTable interfaces, VrrpListener listener) {
    this.lifecycle = lifecycle;
    this.interfaces = interfaces;
    this.listener = listener;
  }

  /**
   * Applies the configured scripts, and discards the reports that no instance tracks any longer. A
   * script that remains configured keeps its status. If its command or user has changed, the old
   * status lasts only until the new command's first result.
   */
  void configure(List<VrrpScript> configured, List<TrackerSpec> tracked) {
    Map<String, ScriptState> before = new LinkedHashMap<>(scripts);
    scripts.clear();
    for (VrrpScript config : configured) {
      ScriptState script = before.get(config.name());
      if (script == null) {
        script = new ScriptState(config);
      } else if (!script.config.equals(config)) {
        script.health = script.health.withLimits(config.rise(), config.fall());
        if (!script.config.script().equals(config.script())) {
          script.health = script.health.undecided();
        }
        script.config = config;
      }
      scripts.put(config.name(), script);
    }
    Set<Key> stillTracked = new HashSet<>();
    tracked.forEach(tracker -> stillTracked.add(new Key(tracker.source(), tracker.name())));
    latestReports.keySet().retainAll(stillTracked);
  }

  /**
   * Records one run of a script, and notifies the listener and the lifecycle if its status changes.
   */
  void onScriptResult(String name, boolean success, String evidence) {
    ScriptState script = scripts.get(name);
    if (script == null) {
      return;
    }
    ScriptHealth.Status before = script.health.status();
    script.health = script.health.withResult(success);
    script.evidence = evidence;
    ScriptHealth.Status after = script.health.status();
    if (before == after) {
      return;
    }
    script.since = Instant.now();
    if (before == ScriptHealth.Status.UP) {
      script.flaps++;
    }
    listener.on(new VrrpEvent.ScriptChanged(name, after == ScriptHealth.Status.UP, evidence));
    lifecycle.onTrackerChanged(Source.SCRIPT, name);
  }

  /**
   * Records the state of a tracked file, process, program or BFD session, and notifies the
   * lifecycle if the state has changed.
   */
  void onReading(
      Source source, String name, TrackerReading reading, int processes, String evidence) {
    Report before =
        latestReports.put(new Key(source, name), new Report(reading, processes, evidence));
    if (before == null || !before.reading().equals(reading)) {
      if (source == Source.PROGRAM) {
        boolean up = reading instanceof TrackerReading.Up;
        listener.on(new VrrpEvent.ProgramChanged(name, up, evidence));
      }
      lifecycle.onTrackerChanged(source, name);
    }
  }

  /**
   * Returns the current state of a tracker. {@code PLANE} is the data plane, whose state the daemon
   * passes to the lifecycle. {@code PREDECESSOR} only labels the priority inherited from a killed
   * daemon, and is never tracked.
   */
  TrackerReading readingOf(TrackerSpec tracked) {
    return switch (tracked.source()) {
      case SCRIPT -> {
        ScriptState script = scripts.get(tracked.name());
        // A script that is tracked but not defined counts as not having run yet.
        yield script == null
            ? new TrackerReading.Pending()
            : switch (script.health.status()) {
              case UNKNOWN -> new TrackerReading.Pending();
              case UP -> new TrackerReading.Up();
              case DOWN -> new TrackerReading.Down();
            };
      }
      case INTERFACE -> TrackerReading.of(interfaces.isRunning(tracked.name()));
      case PLANE -> lifecycle.holds().plane();
      case FILE, PROCESS, PROGRAM, BFD -> {
        Report report = latestReports.get(new Key(tracked.source(), tracked.name()));
        if (report != null) {
          yield report.reading();
        }
        yield tracked.source() == Source.PROGRAM
            ? new TrackerReading.Pending()
            : new TrackerReading.Unknown();
      }
      case PREDECESSOR -> throw new IllegalArgumentException("nobody tracks a predecessor");
    };
  }

  private String evidence(TrackerSpec tracked) {
    return switch (tracked.source()) {
      case SCRIPT -> {
        ScriptState script = scripts.get(tracked.name());
        yield script == null ? "" : script.evidence;
      }
      case INTERFACE, PREDECESSOR -> "";
      case PLANE -> lifecycle.holds().planeEvidence();
      case FILE, PROCESS, PROGRAM, BFD -> {
        Report report = latestReports.get(new Key(tracked.source(), tracked.name()));
        yield report == null ? "" : report.evidence();
      }
    };
  }

  private int processes(TrackerSpec tracked) {
    Report report =
        tracked.source() == Source.PROCESS
            ? latestReports.get(new Key(Source.PROCESS, tracked.name()))
            : null;
    return report == null ? 0 : report.processes();
  }

  List<VrrpSnapshot.Script> scripts() {
    List<VrrpSnapshot.Script> list = new ArrayList<>(scripts.size());
    scripts.forEach((name, script) ->
        list.add(
            new VrrpSnapshot.Script(
                name, script.health.status(), script.evidence, script.since, script.flaps)));
    return list;
  }

  List<VrrpSnapshot.Tracker> trackers(RunningInstance instance) {
    List<VrrpSnapshot.Tracker> list = new ArrayList<>(instance.trackers().size());
    for (TrackerSpec tracked : instance.trackers()) {
      TrackerReading reading = readingOf(tracked);
      TrackerRules.Result result = TrackerRules.evaluate(tracked, reading);
      list.add(
          new VrrpSnapshot.Tracker(
              tracked.source(),
              tracked.name(),
              tracked.weight(),
              tracked.reverse(),
              reading,
              processes(tracked),
              evidence(tracked),
              result.term(),
              result.fault() != null,
              tracked.fused()));
    }
    return list;
  }
}
