package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.PlannedVipMove;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Translates holds ({@link VrrpTakeoverHolds}) into events for the state machine of one instance.
 * Holds are the daemon's reasons why instances must not take over, such as a data plane (the
 * kernel's forwarding code) that is still loading, or connections that are still being received
 * from the master.
 *
 * <p>The holds are a complete state for all instances. This class selects what applies to one
 * instance, compares that with what the instance's state already contains, and returns an event for
 * each difference. The life cycle's {@code TrackerStateForwarder} calls it.
 */
public final class TakeoverHoldTranslator {
  private TakeoverHoldTranslator() {}

  /**
   * Returns the events that bring an instance's state in line with the holds, or an empty list if
   * nothing differs. The caller must deliver the events of all instances before the next timer
   * tick.
   *
   * @param dependency the instance's dependency on the data plane, or null if neither the instance
   *     nor its sync group needs the plane
   */
  public static List<VrrpMachineEvent> eventsFor(
      VrrpTakeoverHolds holds,
      @Nullable PlaneDependency dependency,
      StaticInstanceStatus instance,
      InstanceState state) {
    List<VrrpMachineEvent> events = new ArrayList<>();
    String unforwarded = findUnforwardedAddress(holds, instance);
    if (!Objects.equals(unforwarded, state.holds().unforwardedAddress())) {
      events.add(new VrrpMachineEvent.AddressUnforwarded(unforwarded));
    }
    String blocker = holds.preemptionBlockers().get(instance.name());
    if (!Objects.equals(blocker, state.holds().preemptionBlocker())) {
      events.add(new VrrpMachineEvent.PreemptionBlocked(blocker));
    }
    if (holds.stopping() && !state.holds().stopping()) {
      events.add(new VrrpMachineEvent.DaemonStopping());
    }
    if (holds.seniority() != state.holds().seniority()) {
      events.add(new VrrpMachineEvent.SeniorityChanged(holds.seniority()));
    }
    long waitNanos = dependency == null ? 0 : holds.connectionsWait().toNanos();
    if (waitNanos != state.connectionsWaitNanos()) {
      events.add(new VrrpMachineEvent.ConnectionsAwaited(waitNanos));
    }
    boolean shared = dependency != null && holds.sharesConnections();
    if (shared != state.holds().sharesConnections()) {
      events.add(new VrrpMachineEvent.ConnectionsShared(shared));
    }
    PlannedVipMove move =
        holds.move() != null && holds.move().routerIds().contains(instance.virtualRouterId())
            ? holds.move()
            : null;
    if (!Objects.equals(move, state.holds().move())) {
      events.add(new VrrpMachineEvent.MovePlanned(move));
    }
    // The data plane comes last, because its event may trigger a waiting takeover, which must
    // already see the other holds. For a removal, only the tracker's source and name matter, so
    // either dependency would do.
    events.addAll(
        dependency == null
            ? TrackerRules.eventsForRemoval(TrackerSpec.plane(PlaneDependency.ALL_ADDRESSES), state)
            : TrackerRules.eventsFor(TrackerSpec.plane(dependency), holds.plane(), state));
    return events;
  }

  /**
   * Returns the instance's first address whose traffic this host cannot forward or serve, with the
   * reason, or null if there is none.
   */
  private static @Nullable String findUnforwardedAddress(
      VrrpTakeoverHolds holds, StaticInstanceStatus instance) {
    for (List<InetAddress> addresses : List.of(instance.addresses(), instance.excluded())) {
      for (InetAddress address : addresses) {
        String cause = holds.unforwardedAddresses().get(address);
        if (cause != null) {
          return Addresses.text(address) + " (" + cause + ")";
        }
      }
    }
    return null;
  }
}
