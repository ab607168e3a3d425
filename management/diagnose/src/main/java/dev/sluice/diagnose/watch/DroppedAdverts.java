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
 * The routers whose adverts VRRP receives and drops at present. VRRP reports each fault once; its
 * counters show whether it goes on. On the core thread.
 */
final class DroppedAdverts {
  /**
   * Interval of checks; without a drop in this time and three of the instance's intervals, the
   * fault is over.
   */
  private static final long PERIOD_NANOS = 5_000_000_000L;

  /** A little over the longest advert interval of VRRP. */
  private static final long LONGEST_GAP_NANOS = 260_000_000_000L;

  private List<Heard> heard = new ArrayList<>();
  private long lookedAt;

  /**
   * A fault that VRRP has reported.
   *
   * @param count number of adverts that the instance dropped for it; -1: not known yet
   * @param lastNanos when the last one arrived
   * @param gapNanos between the last two: the sender's interval may be longer than ours
   * @param paused none arrives at present; VRRP would not report the next one, so it is remembered
   */
  private record Heard(
      DroppedAdvert advert, long count, long lastNanos, long gapNanos, boolean paused) {
    boolean is(String instance, InetAddress sender) {
      return advert.instance().equals(instance) && advert.sender().equals(sender);
    }

    Heard renamed(String instance) {
      var same = new DroppedAdvert(instance, advert.sender(), advert.reason(), advert.text());
      return new Heard(same, count, lastNanos, gapNanos, paused);
    }
  }

  /** Handles an event of VRRP. */
  void on(VrrpEvent event, long now) {
    switch (event) {
      case VrrpEvent.PacketRejected e when e.dropped() && !e.instance().isEmpty() -> {
        honoured(e.instance(), e.sender());
        var advert = new DroppedAdvert(e.instance(), e.sender(), e.reason(), e.text());
        heard.add(new Heard(advert, -1, now, 0, false));
      }
      case VrrpEvent.InstancesRenamed e ->
          heard.replaceAll(h -> {
            String name = e.names().get(h.advert.instance());
            return name == null ? h : h.renamed(name);
          });
      // In its new state the instance reports every fault again.
      case VrrpEvent.StateChanged e ->
          heard.removeIf(h -> h.paused && h.advert.instance().equals(e.instance()));
      case VrrpEvent.ConflictWon e -> honoured(e.instance(), e.loser());
      case VrrpEvent.LowerPrioritySeen e -> honoured(e.instance(), e.sender());
      case VrrpEvent.MasterSeen e -> honoured(e.instance(), e.master());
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

  private void honoured(String instance, InetAddress sender) {
    heard.removeIf(h -> h.is(instance, sender));
  }

  /** Whether {@link #look} has to be called: seldom, and never unless adverts were dropped. */
  boolean due(long now) {
    if (heard.isEmpty() || now - lookedAt < PERIOD_NANOS) {
      return false;
    }
    lookedAt = now;
    return true;
  }

  /** Finds out which faults go on. */
  void look(VrrpSnapshot states, long now) {
    var still = new ArrayList<Heard>();
    for (Heard h : heard) {
      for (VrrpSnapshot.Instance i : states.instances()) {
        if (i.name().equals(h.advert.instance())) {
          long count = i.counters().getOrDefault(h.advert.reason(), 0L);
          boolean more = h.count >= 0 && count > h.count;
          long last = more ? now : h.lastNanos;
          long gap = more ? (now - h.lastNanos) / (count - h.count) : h.gapNanos;
          long patience =
              Math.max(3 * i.advertInterval().toNanos(), gap > LONGEST_GAP_NANOS ? 0 : 2 * gap);
          still.add(new Heard(h.advert, count, last, gap, now - last > PERIOD_NANOS + patience));
        }
      }
    }
    heard = still;
  }

  /** All present faults. */
  List<DroppedAdvert> all() {
    return heard.stream().filter(h -> !h.paused).map(Heard::advert).toList();
  }

  /** The senders of these adverts. */
  Set<InetAddress> senders() {
    return all().stream().map(DroppedAdvert::sender).collect(Collectors.toSet());
  }
}
