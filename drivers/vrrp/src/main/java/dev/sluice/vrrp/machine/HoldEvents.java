package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.PlannedMove;
import dev.sluice.vrrp.VrrpHolds;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Translates {@link VrrpHolds} into the events of one instance. */
public final class HoldEvents {
  private HoldEvents() {}

  /**
   * The events that bring an instance from its state to these holds; none if it has them. Give all
   * instances theirs before the next tick.
   *
   * @param need null: neither the instance nor its sync group needs the plane
   */
  public static List<MachineEvent> of(
      VrrpHolds holds, @Nullable PlaneNeed need, InstanceFacts instance, InstanceState state) {
    List<MachineEvent> events = new ArrayList<>();
    String reason = unforwarded(holds, instance);
    if (!Objects.equals(reason, state.holds().unforwarded())) {
      events.add(new MachineEvent.Unforwarded(reason));
    }
    String unfit = holds.unfit().get(instance.name());
    if (!Objects.equals(unfit, state.holds().unfit())) {
      events.add(new MachineEvent.Unfit(unfit));
    }
    if (holds.stopping() && !state.holds().stopping()) {
      events.add(new MachineEvent.StopAhead());
    }
    long wait = need == null ? 0 : holds.connectionsWait().toNanos();
    if (wait != state.connectionsWaitNanos()) {
      events.add(new MachineEvent.ConnectionsAwaited(wait));
    }
    boolean shared = need != null && holds.sharesConnections();
    if (shared != state.holds().sharesConnections()) {
      events.add(new MachineEvent.ConnectionsShared(shared));
    }
    PlannedMove move =
        holds.move() != null && holds.move().routerIds().contains(instance.virtualRouterId())
            ? holds.move()
            : null;
    if (!Objects.equals(move, state.holds().move())) {
      events.add(new MachineEvent.MovePlanned(move));
    }
    // The plane comes last: it releases a takeover that has waited for it.
    events.addAll(
        need == null
            ? Trackers.forget(Tracked.plane(PlaneNeed.ALL_ADDRESSES), state)
            : Trackers.tell(Tracked.plane(need), holds.plane(), state));
    return events;
  }

  private static @Nullable String unforwarded(VrrpHolds holds, InstanceFacts instance) {
    for (List<InetAddress> addresses : List.of(instance.addresses(), instance.excluded())) {
      for (InetAddress address : addresses) {
        String why = holds.unforwarded().get(address);
        if (why != null) {
          return Addresses.text(address) + " (" + why + ")";
        }
      }
    }
    return null;
  }
}
