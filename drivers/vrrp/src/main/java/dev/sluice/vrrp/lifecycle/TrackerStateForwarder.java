package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.TakeoverHoldTranslator;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerRules;
import dev.sluice.vrrp.machine.TrackerSpec;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Keeps the instances' state machines up to date with two kinds of input. Trackers are monitored
 * objects, such as scripts and interfaces, that change an instance's priority or put it into FAULT.
 * Holds ({@link VrrpTakeoverHolds}) are the daemon's reasons why an instance must not take over,
 * such as a data plane that is still loading.
 *
 * <p>For each instance, this class compares the current inputs with what the state machine already
 * knows, and dispatches events for the differences. It also ends the temporary priority of an
 * instance that has resumed as MASTER after a restart. {@link VrrpLifecycle} owns this object and
 * calls it on the VRRP thread.
 */
final class TrackerStateForwarder<I extends ManagedInstance> {
  private final VrrpEventDispatcher<I> dispatcher;
  private Set<String> scripts = Set.of();
  private VrrpTakeoverHolds holds = VrrpTakeoverHolds.NONE;

  TrackerStateForwarder(VrrpEventDispatcher<I> dispatcher) {
    this.dispatcher = dispatcher;
  }

  void defineScripts(Set<String> names) {
    scripts = names;
  }

  VrrpTakeoverHolds holds() {
    return holds;
  }

  void setHolds(VrrpTakeoverHolds next) {
    holds = next;
    dispatcher.retention.setAddressesToKeep(next.keptAddresses());
    for (I instance : dispatcher.instances.values()) {
      applyHolds(instance);
      dropResumedPriorityIfReady(instance);
    }
  }

  private void applyHolds(I instance) {
    dispatcher.retention.update(instance);
    if (!instance.backedUp && holds.backedUp().contains(instance.name())) {
      instance.backedUp = true;
      dispatcher.objects.onLeaseChanged(instance);
    }
    dispatch(
        instance,
        TakeoverHoldTranslator.eventsFor(
            holds, instance.planeDependency(), instance.facts(), dispatcher.state(instance)));
  }

  /** Passes the holds and the readings of all trackers to an instance. */
  void update(I instance) {
    applyHolds(instance);
    update(instance, _ -> true);
    dropResumedPriorityIfReady(instance);
  }

  void update(I instance, Predicate<TrackerSpec> filter) {
    for (TrackerSpec tracker : instance.trackers()) {
      if (filter.test(tracker)) {
        dispatch(
            instance,
            TrackerRules.eventsFor(tracker, reading(tracker), dispatcher.state(instance)));
      }
    }
  }

  /**
   * Removes the priority adjustments and faults of the trackers that a reload has taken from the
   * instance.
   */
  void removeObsoleteTrackers(I instance, List<TrackerSpec> before) {
    for (TrackerSpec old : before) {
      if (instance.trackers().stream().noneMatch(old::hasSameTarget)) {
        dispatch(instance, TrackerRules.eventsForRemoval(old, dispatcher.state(instance)));
      }
    }
  }

  /**
   * Drops the priority that a resumed instance has inherited from the killed daemon, once all
   * trackers that affect the priority have reported. Until then the computed priority would lack
   * their weights, and a backup might preempt for no reason.
   */
  void dropResumedPriorityIfReady(I instance) {
    EffectivePriority priority = dispatcher.state(instance).priority();
    if (priority.term(Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART) != 0
        && !hasPendingTracker(instance)) {
      dispatcher.dispatch(
          instance,
          new VrrpMachineEvent.PriorityTermSet(
              Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART, 0));
    }
  }

  /**
   * Returns whether a tracker that can change the instance's priority has yet to deliver its first
   * result.
   */
  boolean hasPendingTracker(I instance) {
    for (TrackerSpec tracker : instance.trackers()) {
      boolean mayReport = tracker.source() != Source.SCRIPT || scripts.contains(tracker.name());
      boolean affectsPriority = tracker.weight() != 0 || tracker.source() == Source.PLANE;
      if (affectsPriority && mayReport && reading(tracker) instanceof TrackerReading.Pending) {
        return true;
      }
    }
    return false;
  }

  private TrackerReading reading(TrackerSpec tracker) {
    return tracker.source() == Source.PLANE ? holds.plane() : dispatcher.host.reading(tracker);
  }

  private void dispatch(I instance, List<VrrpMachineEvent> events) {
    events.forEach(event -> dispatcher.dispatch(instance, event));
  }
}
