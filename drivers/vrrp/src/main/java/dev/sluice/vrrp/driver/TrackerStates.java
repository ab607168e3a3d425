package dev.sluice.vrrp.driver;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.ScriptHealth;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.Trackers;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The states of all trackers. Used by one thread. */
final class TrackerStates {
  private final VrrpLifecycle<RunningInstance> lifecycle;
  private final Interfaces interfaces;
  private final VrrpListener listener;

  private final Map<String, Script> scripts = new LinkedHashMap<>();

  /**
   * The last readings of files, processes, programs and BFD sessions; those of interfaces come from
   * the kernel's table.
   */
  private final Map<Key, Reported> reported = new LinkedHashMap<>();

  private record Key(Source source, String name) {}

  private record Reported(TrackerReading reading, int processes, String evidence) {}

  private static final class Script {
    VrrpScript config;
    ScriptHealth health;
    String evidence = "";
    @Nullable Instant since;
    long flaps;

    Script(VrrpScript config) {
      this.config = config;
      this.health = ScriptHealth.initial(config.rise(), config.fall(), config.initFail());
    }
  }

  TrackerStates(
      VrrpLifecycle<RunningInstance> lifecycle, Interfaces interfaces, VrrpListener listener) {
    this.lifecycle = lifecycle;
    this.interfaces = interfaces;
    this.listener = listener;
  }

  /**
   * Takes the configured scripts, and forgets what nobody tracks any more. A script that stays
   * keeps its standing; if its command or user is another one, until the first result of that.
   */
  void configure(List<VrrpScript> configured, List<Tracked> tracked) {
    Map<String, Script> before = new LinkedHashMap<>(scripts);
    scripts.clear();
    for (VrrpScript config : configured) {
      Script script = before.get(config.name());
      if (script == null) {
        script = new Script(config);
      } else if (!script.config.equals(config)) {
        script.health = script.health.withLimits(config.rise(), config.fall());
        if (!script.config.script().equals(config.script())) {
          script.health = script.health.undecided();
        }
        script.config = config;
      }
      scripts.put(config.name(), script);
    }
    Set<Key> wanted = new HashSet<>();
    tracked.forEach(t -> wanted.add(new Key(t.source(), t.name())));
    reported.keySet().retainAll(wanted);
  }

  void scriptResult(String name, boolean success, String evidence) {
    Script script = scripts.get(name);
    if (script == null) {
      return;
    }
    ScriptHealth.Status before = script.health.status();
    script.health = script.health.on(success);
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

  /** Takes the state of a file, of processes, of a program or of a BFD session. */
  void set(Source source, String name, TrackerReading reading, int processes, String evidence) {
    Reported before =
        reported.put(new Key(source, name), new Reported(reading, processes, evidence));
    if (before == null || !before.reading().equals(reading)) {
      if (source == Source.PROGRAM) {
        boolean up = reading instanceof TrackerReading.Up;
        listener.on(new VrrpEvent.ProgramChanged(name, up, evidence));
      }
      lifecycle.onTrackerChanged(source, name);
    }
  }

  /** The state of a tracker. */
  TrackerReading of(Tracked tracked) {
    return switch (tracked.source()) {
      case SCRIPT -> {
        Script script = scripts.get(tracked.name());
        // One that nobody defined counts as not run yet.
        yield script == null
            ? new TrackerReading.Pending()
            : switch (script.health.status()) {
              case UNKNOWN -> new TrackerReading.Pending();
              case UP -> new TrackerReading.Up();
              case DOWN -> new TrackerReading.Down();
            };
      }
      case INTERFACE -> TrackerReading.of(interfaces.running(tracked.name()));
      case PLANE -> lifecycle.holds().plane();
      case FILE, PROCESS, PROGRAM, BFD -> {
        Reported known = reported.get(new Key(tracked.source(), tracked.name()));
        if (known != null) {
          yield known.reading();
        }
        yield tracked.source() == Source.PROGRAM
            ? new TrackerReading.Pending()
            : new TrackerReading.Unknown();
      }
      case PREDECESSOR -> throw new IllegalArgumentException("nobody tracks a predecessor");
    };
  }

  private String evidence(Tracked tracked) {
    return switch (tracked.source()) {
      case SCRIPT -> {
        Script script = scripts.get(tracked.name());
        yield script == null ? "" : script.evidence;
      }
      case INTERFACE, PREDECESSOR -> "";
      case PLANE -> lifecycle.holds().evidence();
      case FILE, PROCESS, PROGRAM, BFD -> {
        Reported known = reported.get(new Key(tracked.source(), tracked.name()));
        yield known == null ? "" : known.evidence();
      }
    };
  }

  private int processes(Tracked tracked) {
    Reported known =
        tracked.source() == Source.PROCESS
            ? reported.get(new Key(Source.PROCESS, tracked.name()))
            : null;
    return known == null ? 0 : known.processes();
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
    for (Tracked tracked : instance.trackers()) {
      TrackerReading reading = of(tracked);
      Trackers.Verdict verdict = Trackers.judge(tracked, reading);
      list.add(
          new VrrpSnapshot.Tracker(
              tracked.source(),
              tracked.name(),
              tracked.weight(),
              tracked.reverse(),
              reading,
              processes(tracked),
              evidence(tracked),
              verdict.term(),
              verdict.fault() != null,
              tracked.fused()));
    }
    return list;
  }
}
