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
 * keepalived's weight arithmetic, as pure functions: what is tracked and how it stands give a term
 * of the priority or a fault.
 *
 * <pre>
 *              good      bad       reverse good   reverse bad
 * no weight    -         fault     fault          -
 * +w           +w        0         -w             0
 * -w           0         -w        0              +w
 * file         value * weight; -254 or less is a fault; without weight any number but 0 is one
 * plane        -         fault; priority 1 where some addresses have no virtual server
 *
 * the plane is being loaded:                      nobody becomes MASTER
 * there is only that of a killed daemon:          priority 1
 * </pre>
 *
 * Measured with keepalived 2.2.7 ({@code reverse} negates, it does not swap: {@code weight 9
 * reverse} on 100 gives 91 while good and 100 while bad).
 */
public final class Trackers {
  /** The most that one tracker adds; a file's product of its negative is a fault. */
  public static final int MOST = 254;

  private Trackers() {}

  /**
   * The consequence of a tracker's state for its instance.
   *
   * @param term added to the priority
   * @param fault null: none
   */
  public record Verdict(int term, @Nullable FaultReason fault) {
    private static final Verdict NOTHING = new Verdict(0, null);
  }

  /** The term that a tracker with a weight adds to the priority; weight 0 adds nothing. */
  public static int contribution(int weight, boolean reverse, boolean up) {
    boolean counts = up ? weight > 0 : weight < 0;
    if (!counts) {
      return 0;
    }
    return reverse ? -weight : weight;
  }

  /** The consequence of a tracker's state. */
  public static Verdict judge(Tracked tracked, TrackerReading reading) {
    if (tracked.fused() && tracked.weight() == 0) {
      return Verdict.NOTHING;
    }
    return switch (reading) {
      case TrackerReading.Unknown _ -> Verdict.NOTHING;
      case TrackerReading.Pending _ ->
          tracked.source() == Source.PLANE || tracked.weight() == 0
              ? fault(pendingKind(tracked.source()), tracked)
              : Verdict.NOTHING;
      case TrackerReading.Up _ -> standing(tracked, true);
      case TrackerReading.Down _ -> standing(tracked, false);
      case TrackerReading.LeftBehind _ -> new Verdict(-MOST, null);
      case TrackerReading.Amount(long value) -> number(tracked, value);
    };
  }

  private static Verdict standing(Tracked tracked, boolean up) {
    if (tracked.weight() != 0) {
      return new Verdict(contribution(tracked.weight(), tracked.reverse(), up), null);
    }
    return up == tracked.reverse() ? fault(badKind(tracked.source()), tracked) : Verdict.NOTHING;
  }

  private static Verdict number(Tracked tracked, long value) {
    if (tracked.weight() == 0) {
      return (value != 0) != tracked.reverse()
          ? fault(badKind(tracked.source()), tracked)
          : Verdict.NOTHING;
    }
    // Before the product, that it cannot overflow; beyond 254 every number says the same.
    long bounded = Math.clamp(value, -MOST, MOST);
    long product = bounded * tracked.weight() * (tracked.reverse() ? -1 : 1);
    return product <= -MOST
        ? fault(badKind(tracked.source()), tracked)
        : new Verdict((int) Math.min(product, MOST), null);
  }

  private static Verdict fault(FaultReason.Kind kind, Tracked tracked) {
    return new Verdict(0, new FaultReason(kind, tracked.name()));
  }

  private static FaultReason.Kind pendingKind(Source source) {
    return switch (source) {
      case PLANE -> FaultReason.Kind.PLANE_PENDING;
      case PROGRAM -> FaultReason.Kind.PROGRAM_PENDING;
      case SCRIPT, INTERFACE, FILE, PROCESS, BFD, PREDECESSOR -> FaultReason.Kind.SCRIPT_PENDING;
    };
  }

  private static FaultReason.Kind badKind(Source source) {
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

  /** The events that bring an instance from what it believes to how the tracker stands. */
  public static List<MachineEvent> tell(
      Tracked tracked, TrackerReading reading, InstanceState state) {
    return difference(tracked.source(), tracked.name(), judge(tracked, reading), state);
  }

  /** The events after which an instance no longer knows of the tracker. */
  public static List<MachineEvent> forget(Tracked tracked, InstanceState state) {
    return difference(tracked.source(), tracked.name(), Verdict.NOTHING, state);
  }

  private static List<MachineEvent> difference(
      Source source, String name, Verdict verdict, InstanceState state) {
    List<MachineEvent> events = new ArrayList<>(2);
    FaultReason fault = verdict.fault();
    // The new fault before the old reason goes: else the instance would start in between.
    if (fault != null && !state.faults().contains(fault)) {
      events.add(new MachineEvent.FaultRaised(fault));
    }
    if (state.priority().term(source, name) != verdict.term()) {
      events.add(new MachineEvent.TermSet(source, name, verdict.term()));
    }
    Consumer<FaultReason> clear =
        reason -> {
          if (!reason.equals(fault) && state.faults().contains(reason)) {
            events.add(new MachineEvent.FaultCleared(reason));
          }
        };
    clear.accept(new FaultReason(badKind(source), name));
    if (source == Source.SCRIPT || source == Source.PROGRAM || source == Source.PLANE) {
      clear.accept(new FaultReason(pendingKind(source), name));
    }
    return events;
  }

  /**
   * All that an instance tracks: its own lines, then its group's; the first line of each counts.
   * The devices of its objects come before {@code track_interface}: a weight there does not help an
   * address that nobody can reach (keepalived 2.2.7 was seen to go into FAULT, too).
   */
  public static List<Tracked> of(VrrpInstance instance, @Nullable VrrpSyncGroup group) {
    List<Tracked> all = new ArrayList<>();
    Consumer<Tracked> own =
        tracked -> {
          // Members move together: their own weights count only if the group says so, or a process
          // has them.
          if (group == null
              || group.trackingWeight()
              || tracked.weight() == 0
              || tracked.source() == Source.PROCESS) {
            addOnce(all, tracked);
          }
        };
    instance.tracking().scripts().forEach(line -> own.accept(Tracked.of(line)));
    devices(instance).forEach(name -> own.accept(new Tracked(Source.INTERFACE, name, 0, false)));
    instance.tracking().interfaces().forEach(line -> own.accept(Tracked.of(line)));
    instance.tracking().files().forEach(line -> own.accept(Tracked.of(Source.FILE, line)));
    instance.tracking().processes().forEach(line -> own.accept(Tracked.of(Source.PROCESS, line)));
    instance.tracking().programs().forEach(line -> own.accept(Tracked.of(Source.PROGRAM, line)));
    instance.tracking().bfds().forEach(line -> own.accept(Tracked.of(Source.BFD, line)));
    if (group != null) {
      Consumer<Tracked> groups = tracked -> addOnce(all, tracked);
      group.tracking().scripts().forEach(line -> groups.accept(Tracked.of(line)));
      group.tracking().interfaces().forEach(line -> groups.accept(Tracked.of(line)));
      group.tracking().files().forEach(line -> groups.accept(Tracked.of(Source.FILE, line)));
      group.tracking().processes().forEach(line -> groups.accept(Tracked.of(Source.PROCESS, line)));
      group.tracking().programs().forEach(line -> groups.accept(Tracked.of(Source.PROGRAM, line)));
      group.tracking().bfds().forEach(line -> groups.accept(Tracked.of(Source.BFD, line)));
    }
    return List.copyOf(all);
  }

  /**
   * Where the instance's addresses, routes and rules are, but for its own interface, whose faults
   * {@code dont_track_primary} decides about. A route with several next hops outlives one of them.
   */
  private static Set<String> devices(VrrpInstance instance) {
    Set<String> names = new LinkedHashSet<>();
    Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
        .flatMap(List::stream)
        .filter(a -> a.flags().tracked())
        .forEach(address -> add(names, address.device()));
    for (RouteSpec route : instance.held().routes()) {
      if (route.tracked() && route.nextHops().size() == 1) {
        add(names, route.nextHops().getFirst().device());
      }
    }
    for (RuleSpec rule : instance.held().rules()) {
      if (rule.tracked()) {
        add(names, rule.selector().devices().in());
        add(names, rule.selector().devices().out());
      }
    }
    names.removeIf(name -> name.equals(instance.interfaceName()));
    return names;
  }

  private static void add(Set<String> names, @Nullable String name) {
    if (name != null) {
      names.add(name);
    }
  }

  private static void addOnce(List<Tracked> all, Tracked tracked) {
    if (all.stream().noneMatch(tracked::sameThing)) {
      all.add(tracked);
    }
  }
}
