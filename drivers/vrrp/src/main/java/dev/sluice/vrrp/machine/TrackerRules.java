package dev.sluice.vrrp.machine;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes how trackers affect a VRRP instance, following keepalived's weight arithmetic. From a
 * tracker's configuration and its reading, these pure functions derive either a term that is added
 * to the priority, or a fault. They also list an instance's trackers, and produce the events for
 * its state machine.
 *
 * <pre>
 * weight   up      down     reverse and up   reverse and down
 * none     0       fault    fault            0
 * +w       +w      0        -w               0
 * -w       0       -w       0                +w
 * </pre>
 *
 * <p>The table was measured with keepalived 2.2.7. {@code reverse} negates the weight, and does not
 * swap up and down: with priority 100, {@code weight 9 reverse} gives 91 while up and 100 while
 * down.
 *
 * <p>A tracked file adds its value times the weight, and a product of -254 or less is a fault.
 * Without a weight, any value other than 0 is a fault.
 *
 * <p>A missing data plane is a fault, or gives priority 1 if some of the instance's addresses have
 * no virtual server. While the plane is loading, the instance does not become MASTER. If only the
 * plane of a killed daemon exists, the instance has priority 1.
 */
public final class TrackerRules {
  /**
   * The maximum that one tracker adds to the priority. A tracked file whose product reaches the
   * negative of this value is a fault.
   */
  public static final int MAX_TERM = 254;

  private TrackerRules() {}

  /**
   * The effect of a tracker's reading on its instance.
   *
   * @param term the amount added to the priority
   * @param fault the resulting fault, or null if there is none
   */
  public record Result(int term, @Nullable FaultReason fault) {
    private static final Result NO_EFFECT = new Result(0, null);
  }

  /** Returns the term that a weighted tracker adds to the priority. Weight 0 adds nothing. */
  public static int contribution(int weight, boolean reverse, boolean up) {
    boolean applies = up ? weight > 0 : weight < 0;
    if (!applies) {
      return 0;
    }
    return reverse ? -weight : weight;
  }

  /** Returns the effect of a tracker's reading. */
  public static Result evaluate(TrackerSpec tracker, TrackerReading reading) {
    // A fused BFD session monitors the master. Its failure must cause a takeover, not a fault.
    if (tracker.fused() && tracker.weight() == 0) {
      return Result.NO_EFFECT;
    }
    return switch (reading) {
      case TrackerReading.Unknown _ -> Result.NO_EFFECT;
      case TrackerReading.Pending _ ->
          tracker.source() == Source.PLANE || tracker.weight() == 0
              ? fault(pendingKind(tracker.source()), tracker)
              : Result.NO_EFFECT;
      case TrackerReading.Up _ -> evaluateUpOrDown(tracker, true);
      case TrackerReading.Down _ -> evaluateUpOrDown(tracker, false);
      // Only the data plane has this reading, and any term of the data plane means priority 1.
      case TrackerReading.LeftBehind _ -> new Result(-MAX_TERM, null);
      case TrackerReading.FileValue(long value) -> evaluateFileValue(tracker, value);
    };
  }

  private static Result evaluateUpOrDown(TrackerSpec tracker, boolean up) {
    if (tracker.weight() != 0) {
      return new Result(contribution(tracker.weight(), tracker.reverse(), up), null);
    }
    return up == tracker.reverse()
        ? fault(failureKind(tracker.source()), tracker)
        : Result.NO_EFFECT;
  }

  private static Result evaluateFileValue(TrackerSpec tracker, long value) {
    if (tracker.weight() == 0) {
      return (value != 0) != tracker.reverse()
          ? fault(failureKind(tracker.source()), tracker)
          : Result.NO_EFFECT;
    }
    // Clamping before the multiplication prevents an overflow. All values beyond 254 have the same
    // effect anyway.
    long bounded = Math.clamp(value, -MAX_TERM, MAX_TERM);
    long product = bounded * tracker.weight() * (tracker.reverse() ? -1 : 1);
    return product <= -MAX_TERM
        ? fault(failureKind(tracker.source()), tracker)
        : new Result((int) Math.min(product, MAX_TERM), null);
  }

  private static Result fault(FaultReason.Kind kind, TrackerSpec tracker) {
    return new Result(0, new FaultReason(kind, tracker.name()));
  }

  private static FaultReason.Kind pendingKind(Source source) {
    return switch (source) {
      case PLANE -> FaultReason.Kind.PLANE_PENDING;
      case PROGRAM -> FaultReason.Kind.PROGRAM_PENDING;
      case SCRIPT, INTERFACE, FILE, PROCESS, BFD, PREDECESSOR -> FaultReason.Kind.SCRIPT_PENDING;
    };
  }

  private static FaultReason.Kind failureKind(Source source) {
    return switch (source) {
      case SCRIPT -> FaultReason.Kind.SCRIPT_FAILED;
      case INTERFACE -> FaultReason.Kind.TRACKED_INTERFACE_DOWN;
      case FILE -> FaultReason.Kind.TRACKED_FILE;
      case PROCESS -> FaultReason.Kind.TRACKED_PROCESS;
      case PROGRAM -> FaultReason.Kind.TRACKED_PROGRAM;
      case BFD -> FaultReason.Kind.TRACKED_BFD;
      case PLANE -> FaultReason.Kind.PLANE_MISSING;
      case PREDECESSOR -> throw new IllegalArgumentException("nobody tracks a predecessor");
    };
  }

  /**
   * Returns the events that bring an instance's state in line with a tracker's reading, or an empty
   * list if nothing differs.
   */
  public static List<VrrpMachineEvent> eventsFor(
      TrackerSpec tracker, TrackerReading reading, InstanceState state) {
    return difference(tracker.source(), tracker.name(), evaluate(tracker, reading), state);
  }

  /** Returns the events that remove a tracker's term and faults from an instance. */
  public static List<VrrpMachineEvent> eventsForRemoval(TrackerSpec tracker, InstanceState state) {
    return difference(tracker.source(), tracker.name(), Result.NO_EFFECT, state);
  }

  private static List<VrrpMachineEvent> difference(
      Source source, String name, Result result, InstanceState state) {
    List<VrrpMachineEvent> events = new ArrayList<>(2);
    FaultReason fault = result.fault();
    // The new fault is raised before the old reason is cleared. Otherwise the instance would start
    // in between.
    if (fault != null && !state.faults().contains(fault)) {
      events.add(new VrrpMachineEvent.FaultRaised(fault));
    }
    if (state.priority().term(source, name) != result.term()) {
      events.add(new VrrpMachineEvent.PriorityTermSet(source, name, result.term()));
    }
    Consumer<FaultReason> clear =
        reason -> {
          if (!reason.equals(fault) && state.faults().contains(reason)) {
            events.add(new VrrpMachineEvent.FaultCleared(reason));
          }
        };
    clear.accept(new FaultReason(failureKind(source), name));
    if (source == Source.SCRIPT || source == Source.PROGRAM || source == Source.PLANE) {
      clear.accept(new FaultReason(pendingKind(source), name));
    }
    return events;
  }

  /**
   * Returns all trackers of an instance: its own, followed by those of its sync group. If the same
   * thing is listed twice, the first entry applies.
   *
   * <p>The devices of the instance's addresses, routes and rules are tracked implicitly, without a
   * weight, and take precedence over {@code track_interface}. A weight is of no use for an address
   * that nobody can reach, and keepalived 2.2.7 was also observed to enter FAULT in this case.
   */
  public static List<TrackerSpec> trackersOf(VrrpInstance instance, @Nullable VrrpSyncGroup group) {
    List<TrackerSpec> all = new ArrayList<>();
    Consumer<TrackerSpec> addInstanceTracker =
        tracker -> {
          // Members of a sync group move together, so an instance's own weighted trackers apply
          // only if the group allows them. Process trackers always apply.
          if (group == null
              || group.trackingWeight()
              || tracker.weight() == 0
              || tracker.source() == Source.PROCESS) {
            addOnce(all, tracker);
          }
        };
    instance.tracking().scripts().forEach(line -> addInstanceTracker.accept(TrackerSpec.of(line)));
    implicitlyTrackedDevices(instance)
        .forEach(
            name -> addInstanceTracker.accept(new TrackerSpec(Source.INTERFACE, name, 0, false)));
    instance
        .tracking()
        .interfaces()
        .forEach(line -> addInstanceTracker.accept(TrackerSpec.of(line)));
    instance
        .tracking()
        .files()
        .forEach(line -> addInstanceTracker.accept(TrackerSpec.of(Source.FILE, line)));
    instance
        .tracking()
        .processes()
        .forEach(line -> addInstanceTracker.accept(TrackerSpec.of(Source.PROCESS, line)));
    instance
        .tracking()
        .programs()
        .forEach(line -> addInstanceTracker.accept(TrackerSpec.of(Source.PROGRAM, line)));
    instance
        .tracking()
        .bfds()
        .forEach(line -> addInstanceTracker.accept(TrackerSpec.of(Source.BFD, line)));
    if (group != null) {
      Consumer<TrackerSpec> addGroupTracker = tracker -> addOnce(all, tracker);
      group.tracking().scripts().forEach(line -> addGroupTracker.accept(TrackerSpec.of(line)));
      group.tracking().interfaces().forEach(line -> addGroupTracker.accept(TrackerSpec.of(line)));
      group
          .tracking()
          .files()
          .forEach(line -> addGroupTracker.accept(TrackerSpec.of(Source.FILE, line)));
      group
          .tracking()
          .processes()
          .forEach(line -> addGroupTracker.accept(TrackerSpec.of(Source.PROCESS, line)));
      group
          .tracking()
          .programs()
          .forEach(line -> addGroupTracker.accept(TrackerSpec.of(Source.PROGRAM, line)));
      group
          .tracking()
          .bfds()
          .forEach(line -> addGroupTracker.accept(TrackerSpec.of(Source.BFD, line)));
    }
    return List.copyOf(all);
  }

  /**
   * Returns the devices that the instance's addresses, routes and rules use. The instance's own
   * interface is left out, because {@code dont_track_primary} decides about its faults. Routes with
   * several next hops are also left out, because they survive the loss of one device.
   */
  private static Set<String> implicitlyTrackedDevices(VrrpInstance instance) {
    Set<String> names = new LinkedHashSet<>();
    Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
        .flatMap(List::stream)
        .filter(a -> a.flags().tracked())
        .forEach(address -> addIfPresent(names, address.device()));
    for (RouteSpec route : instance.held().routes()) {
      if (route.tracked() && route.nextHops().size() == 1) {
        addIfPresent(names, route.nextHops().getFirst().device());
      }
    }
    for (RuleSpec rule : instance.held().rules()) {
      if (rule.tracked()) {
        addIfPresent(names, rule.selector().devices().in());
        addIfPresent(names, rule.selector().devices().out());
      }
    }
    names.removeIf(name -> name.equals(instance.interfaceName()));
    return names;
  }

  private static void addIfPresent(Set<String> names, @Nullable String name) {
    if (name != null) {
      names.add(name);
    }
  }

  private static void addOnce(List<TrackerSpec> all, TrackerSpec tracker) {
    if (all.stream().noneMatch(tracker::hasSameTarget)) {
      all.add(tracker);
    }
  }
}
