package dev.sluice.director.readiness;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorDrainState;
import dev.sluice.director.port.DirectorDrainState.Until;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Owns the {@link DirectorDrainState}: it makes all transitions, and has each new state stored. The
 * director calls it on the core thread.
 */
public final class DirectorDrain {
  private final EffectOutbox out;
  private DirectorDrainState state = DirectorDrainState.NONE;

  /**
   * The instances that another director has served during the drain. Any other instance was added
   * later, and may be master only because the other directors do not have it yet.
   */
  private final Set<String> handedOver = new HashSet<>();

  DirectorDrain(EffectOutbox out) {
    this.out = out;
  }

  void restore(DirectorDrainState stored) {
    state = stored;
    handedOver.addAll(stored.instances().keySet());
  }

  public DirectorDrainState state() {
    return state;
  }

  /** Extends a drain of the whole director to an {@code announce} block that a reload has added. */
  public void configure(Configuration next) {
    if (next.announce() != null && state.routesSince() == null) {
      set(state.withRoutesSince(state.directorSince()));
    }
  }

  /** Returns the instances that have to start on standby if this configuration creates them. */
  public Map<String, Instant> standbyAtStart(Configuration next) {
    Map<String, Instant> standby = new HashMap<>(state.instances());
    Instant since = state.directorSince();
    if (since != null) {
      next.vrrpInstances().forEach(instance -> standby.putIfAbsent(instance.name(), since));
    }
    return Map.copyOf(standby);
  }

  /**
   * Records which instances are on standby, and ends a drain whose condition is met.
   *
   * @param current whether the states reflect all moves that the director has requested
   */
  public void onInstances(List<Instance> instances, boolean current) {
    handedOver.retainAll(names(instances));
    Map<String, Instant> standby = new HashMap<>();
    boolean tookOver = false;
    for (Instance instance : instances) {
      Instant since = instance.standbySince();
      if (since != null && instance.state() != VrrpState.MASTER) {
        standby.put(instance.name(), since);
        if (instance.master() != null) {
          handedOver.add(instance.name());
        }
      }
      tookOver |= current && since == null && handedOver.contains(instance.name());
    }
    DirectorDrainState next = state.withInstances(standby);
    if (state.until() instanceof Until.Command) {
      next = instances.isEmpty() ? state : listingAll(next, instances);
    } else if (tookOver) {
      next = next.withDirector(null, state.until());
    }
    set(next);
  }

  /** Drains the whole director. A drain of the machine stays one until a command ends it. */
  public void begin(boolean survivesReboot, List<Instance> instances, ClockReading now) {
    handedOver.addAll(names(instances));
    Until until = survivesReboot ? new Until.Command() : state.until();
    Instant since = Objects.requireNonNullElse(state.directorSince(), now.instant());
    DirectorDrainState next = state.withDirector(since, until);
    set(until instanceof Until.Command ? listingAll(next, instances) : next);
  }

  /** Limits the drain to the instances that are still on standby, and to the routes. */
  public void narrow(List<Instance> instances) {
    Until until = state.until() instanceof Until.Command ? new Until.Reboot() : state.until();
    set(state.withDirector(null, until));
    onInstances(instances, /* current= */ false);
  }

  /** Starts or ends the drain of the announced addresses. */
  public void setRoutesDrained(boolean drained, ClockReading now) {
    if (drained != (state.routesSince() != null)) {
      set(state.withRoutesSince(drained ? now.instant() : null));
    }
  }

  /** Keeps the next daemon from ending the drain, because a later command has replaced it. */
  public void cancelEndAtRestart() {
    if (state.until() instanceof Until.Restart) {
      set(state.withDirector(state.directorSince(), new Until.Reboot()));
    }
    out.add(new DirectorEffect.DeleteRestartDrain());
  }

  private void set(DirectorDrainState next) {
    if (!next.equals(state)) {
      state = next;
      out.add(new DirectorEffect.StoreDrain(next));
    }
    assert !(state.until() instanceof Until.Command) || state.directorSince() != null
        : "the drain of a machine covers the whole director";
    if (state.until() instanceof Until.Restart(Set<String> masters)
        && state.routesSince() == null
        && Collections.disjoint(masters, state.instances().keySet())) {
      cancelEndAtRestart();
    }
  }

  private static Set<String> names(List<Instance> instances) {
    return instances.stream().map(Instance::name).collect(Collectors.toSet());
  }

  /** The stored drain of a machine consists of its list, which must therefore never be empty. */
  private static DirectorDrainState listingAll(DirectorDrainState drain, List<Instance> instances) {
    Map<String, Instant> all = new HashMap<>(drain.instances());
    Instant since = Objects.requireNonNull(drain.directorSince());
    instances.forEach(instance -> all.putIfAbsent(instance.name(), since));
    return drain.withInstances(all);
  }
}
