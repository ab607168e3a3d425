package dev.sluice.vrrp.driver;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.HoldEvents;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.ScriptHealth;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.Trackers;
import dev.sluice.vrrp.machine.VrrpRouter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The states of all trackers; passes them to the instances that follow them. Used by one thread.
 */
final class TrackerStates {
  private final Collection<RunningInstance> instances;
  private final Interfaces interfaces;
  private final VrrpRouter router;
  private final VrrpListener listener;
  private final BiConsumer<String, MachineEvent> dispatch;
  private final Map<String, Script> scripts = new LinkedHashMap<>();

  /**
   * The last readings of files, processes and BFD sessions; those of interfaces come from the
   * kernel's table.
   */
  private final Map<Key, Reported> reported = new LinkedHashMap<>();

  private VrrpHolds holds = VrrpHolds.NONE;

  private record Key(Source source, String name) {}

  private record Reported(TrackerReading reading, String evidence) {}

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

  /**
   * Knows of no tracker yet.
   *
   * @param instances those that run, at any time
   * @param dispatch gives an instance an event
   */
  TrackerStates(
      Collection<RunningInstance> instances,
      Interfaces interfaces,
      VrrpRouter router,
      VrrpListener listener,
      BiConsumer<String, MachineEvent> dispatch) {
    this.instances = instances;
    this.interfaces = interfaces;
    this.router = router;
    this.listener = listener;
    this.dispatch = dispatch;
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
    tellAll(Source.SCRIPT, name);
  }

  /** Takes the state of a file, of processes or of a BFD session. */
  void set(Source source, String name, TrackerReading reading, String evidence) {
    Reported before = reported.put(new Key(source, name), new Reported(reading, evidence));
    if (before == null || !before.reading().equals(reading)) {
      tellAll(source, name);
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
      case PLANE -> holds.plane();
      case FILE, PROCESS, BFD -> {
        Reported known = reported.get(new Key(tracked.source(), tracked.name()));
        yield known == null ? new TrackerReading.Unknown() : known.reading();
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
      case PLANE -> holds.evidence();
      case FILE, PROCESS, BFD -> {
        Reported known = reported.get(new Key(tracked.source(), tracked.name()));
        yield known == null ? "" : known.evidence();
      }
    };
  }

  private void tellAll(Source source, String name) {
    for (RunningInstance instance : List.copyOf(instances)) {
      for (Tracked tracked : instance.trackers) {
        if (tracked.source() == source && tracked.name().equals(name)) {
          tell(instance, tracked);
        }
      }
      settle(instance);
    }
  }

  /** Takes the holds and passes them to all instances. */
  void holds(VrrpHolds next) {
    holds = next;
    for (RunningInstance instance : List.copyOf(instances)) {
      applyHolds(instance);
      settle(instance);
    }
  }

  private void applyHolds(RunningInstance instance) {
    if (router.has(instance.name())) {
      dispatch(
          instance,
          HoldEvents.of(
              holds, instance.planeNeed(), instance.facts(), router.state(instance.name())));
    }
  }

  /** Passes the states of all its trackers to an instance. */
  void tell(RunningInstance instance) {
    applyHolds(instance);
    instance.trackers.forEach(tracked -> tell(instance, tracked));
    settle(instance);
  }

  /** Passes the states of its trackers of one kind to an instance. */
  void tell(RunningInstance instance, Source source) {
    for (Tracked tracked : instance.trackers) {
      if (tracked.source() == source) {
        tell(instance, tracked);
      }
    }
  }

  private void tell(RunningInstance instance, Tracked tracked) {
    if (router.has(instance.name())) {
      dispatch(instance, Trackers.tell(tracked, of(tracked), router.state(instance.name())));
    }
  }

  /**
   * A killed predecessor's priority ends when nothing is awaited, be it that nothing is tracked.
   */
  void settle(RunningInstance instance) {
    if (router.has(instance.name())
        && router
                .state(instance.name())
                .priority()
                .term(Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART)
            != 0
        && !awaits(instance)) {
      dispatch.accept(
          instance.name(),
          new MachineEvent.TermSet(Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART, 0));
    }
  }

  /** Whether something that may move the instance's priority has not reported yet. */
  boolean awaits(RunningInstance instance) {
    for (Tracked tracked : instance.trackers) {
      boolean mayReport = tracked.source() != Source.SCRIPT || scripts.containsKey(tracked.name());
      boolean mayMove = tracked.weight() != 0 || tracked.source() == Source.PLANE;
      if (mayMove && mayReport && of(tracked) instanceof TrackerReading.Pending) {
        return true;
      }
    }
    return false;
  }

  /** The instance no longer tracks this. */
  void forget(RunningInstance instance, Tracked tracked) {
    dispatch(instance, Trackers.forget(tracked, router.state(instance.name())));
  }

  private void dispatch(RunningInstance instance, List<MachineEvent> events) {
    events.forEach(event -> dispatch.accept(instance.name(), event));
  }

  List<VrrpSnapshot.Script> scripts() {
    List<VrrpSnapshot.Script> list = new ArrayList<>(scripts.size());
    scripts.forEach((name, script) ->
        list.add(
            new VrrpSnapshot.Script(
                name, script.health.status().name(), script.evidence, script.since, script.flaps)));
    return list;
  }

  List<VrrpSnapshot.Tracker> trackers(RunningInstance instance) {
    List<VrrpSnapshot.Tracker> list = new ArrayList<>(instance.trackers.size());
    for (Tracked tracked : instance.trackers) {
      TrackerReading reading = of(tracked);
      Trackers.Verdict verdict = Trackers.judge(tracked, reading);
      list.add(
          new VrrpSnapshot.Tracker(
              tracked.source().name().toLowerCase(Locale.ROOT),
              tracked.name(),
              tracked.weight(),
              tracked.reverse(),
              reading.words(),
              evidence(tracked),
              verdict.term(),
              verdict.fault() != null,
              tracked.fused()));
    }
    return list;
  }
}
