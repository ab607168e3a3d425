package dev.sluice.diagnose.watch;

import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tracks the routers whose adverts VRRP currently receives and rejects, for example because of a
 * wrong password. VRRP reports each such fault only once, as an event. This class then polls the
 * instance's counters to find out whether the fault continues. {@link ServiceDiagnostics} calls it
 * on the core thread.
 */
final class DroppedAdvertTracker {
  /**
   * The interval between polls of the counters. A fault is over if no advert is dropped for this
   * time plus three advert intervals.
   */
  private static final long PERIOD_NANOS = 5_000_000_000L;

  /** A little over the longest advert interval of VRRP. */
  private static final long MAX_GAP_NANOS = 260_000_000_000L;

  private List<Fault> faults = new ArrayList<>();
  private long lastPollNanos;

  /**
   * A fault that VRRP has reported.
   *
   * @param count the number of adverts that the instance has dropped for this reason, or -1 if it
   *     is not known yet
   * @param lastNanos when the last of these adverts arrived
   * @param gapNanos the time between the last two adverts; the sender's interval may be longer than
   *     ours
   * @param paused whether no such advert arrives at present. The fault is still remembered, because
   *     VRRP would not report it again
   */
  private record Fault(
      DroppedAdvert advert, long count, long lastNanos, long gapNanos, boolean paused) {
    boolean is(String instance, InetAddress sender) {
      return advert.instance().equals(instance) && advert.sender().equals(sender);
    }

    /**
     * Returns this fault as paused. Only adverts that are dropped after the next poll resume it.
     */
    Fault ended() {
      return new Fault(advert, -1, lastNanos, gapNanos, true);
    }

    Fault renamed(String instance) {
      var same = new DroppedAdvert(instance, advert.sender(), advert.reason(), advert.text());
      return new Fault(same, count, lastNanos, gapNanos, paused);
    }
  }

  /** Handles an event of VRRP. */
  void onVrrpEvent(VrrpEvent event, long now) {
    switch (event) {
      case VrrpEvent.PacketRejected e when e.dropped() && !e.instance().isEmpty() -> {
        pause(e.instance(), e.sender());
        faults.removeIf(h ->
            h.paused
                && h.advert.instance().equals(e.instance())
                && h.advert.reason() == e.reason());
        var advert = new DroppedAdvert(e.instance(), e.sender(), e.reason(), e.text());
        faults.add(new Fault(advert, -1, now, 0, false));
      }
      case VrrpEvent.InstancesRenamed e ->
          faults.replaceAll(h -> {
            String name = e.names().get(h.advert.instance());
            return name == null ? h : h.renamed(name);
          });
      // After a state change the instance reports every fault again, so paused faults need not be
      // remembered.
      case VrrpEvent.StateChanged e ->
          faults.removeIf(h -> h.paused && h.advert.instance().equals(e.instance()));
      case VrrpEvent.ConflictWon e -> pause(e.instance(), e.loser());
      case VrrpEvent.LowerPrioritySeen e -> pause(e.instance(), e.sender());
      case VrrpEvent.MasterSeen e -> pause(e.instance(), e.master());
      case VrrpEvent.PacketRejected _,
          VrrpEvent.Resumed _,
          VrrpEvent.GroupResumed _,
          VrrpEvent.GroupStateChanged _,
          VrrpEvent.InstanceStopped _,
          VrrpEvent.GroupsRenamed _,
          VrrpEvent.GroupStopped _,
          VrrpEvent.PriorityChanged _,
          VrrpEvent.AddressAdded _,
          VrrpEvent.AddressRemoved _,
          VrrpEvent.AddressFailed _,
          VrrpEvent.ObjectChanged _,
          VrrpEvent.ObjectFailed _,
          VrrpEvent.Restored _,
          VrrpEvent.ScriptChanged _,
          VrrpEvent.ProgramChanged _,
          VrrpEvent.Warning _ -> {}
    }
  }

  private void pause(String instance, InetAddress sender) {
    faults.replaceAll(h -> h.is(instance, sender) ? h.ended() : h);
  }

  /**
   * Returns whether the caller must pass a VRRP snapshot to {@link #onSnapshot} now, and if so
   * restarts the interval. That happens only while dropped adverts are tracked.
   */
  boolean tryStartPoll(long now) {
    if (faults.isEmpty() || now - lastPollNanos < PERIOD_NANOS) {
      return false;
    }
    lastPollNanos = now;
    return true;
  }

  /** Compares VRRP's counters with the previous ones, to find out which faults continue. */
  void onSnapshot(VrrpSnapshot states, long now) {
    var still = new ArrayList<Fault>();
    for (Fault h : faults) {
      for (VrrpSnapshot.Instance i : states.instances()) {
        if (i.name().equals(h.advert.instance())) {
          long count = i.counters().getOrDefault(h.advert.reason(), 0L);
          boolean more = h.count >= 0 && count > h.count;
          long last = more ? now : h.lastNanos;
          long gap = more ? (now - h.lastNanos) / (count - h.count) : h.gapNanos;
          long timeoutNanos =
              Math.max(3 * i.advertInterval().toNanos(), gap > MAX_GAP_NANOS ? 0 : 2 * gap);
          boolean paused = (h.paused && !more) || now - last > PERIOD_NANOS + timeoutNanos;
          // A fault that returns may come from another router, which VRRP does not report either.
          VrrpEvent.PacketRejected latest = i.adverts().lastDropped().get(h.advert.reason());
          DroppedAdvert advert =
              h.paused && more && latest != null
                  ? new DroppedAdvert(i.name(), latest.sender(), latest.reason(), latest.text())
                  : h.advert;
          still.add(new Fault(advert, count, last, gap, paused));
        }
      }
    }
    faults = still;
  }

  /** Returns the adverts that are currently being dropped. */
  List<DroppedAdvert> all() {
    return faults.stream().filter(h -> !h.paused).map(Fault::advert).toList();
  }

  /** Returns the senders of the adverts that are currently being dropped. */
  Set<InetAddress> senders() {
    return all().stream().map(DroppedAdvert::sender).collect(Collectors.toSet());
  }
}
