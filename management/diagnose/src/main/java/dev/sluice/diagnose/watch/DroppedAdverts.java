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

  private List<Heard> heard = new ArrayList<>();
  private long lookedAt;

  /**
   * A present fault.
   *
   * @param count number of adverts that the instance dropped for it; -1: not known yet
   * @param lastNanos when the last one arrived
   */
  private record Heard(DroppedAdvert advert, long count, long lastNanos) {
    boolean is(String instance, InetAddress sender) {
      return advert.instance().equals(instance) && advert.sender().equals(sender);
    }

    Heard renamed(String instance) {
      var same = new DroppedAdvert(instance, advert.sender(), advert.reason(), advert.text());
      return new Heard(same, count, lastNanos);
    }
  }

  /** Handles an event of VRRP. */
  void on(VrrpEvent event, long now) {
    switch (event) {
      case VrrpEvent.PacketRejected e when e.dropped() && !e.instance().isEmpty() -> {
        honoured(e.instance(), e.sender());
        var advert = new DroppedAdvert(e.instance(), e.sender(), e.reason(), e.text());
        heard.add(new Heard(advert, -1, now));
      }
      case VrrpEvent.InstancesRenamed e ->
          heard.replaceAll(h -> {
            String name = e.names().get(h.advert.instance());
            return name == null ? h : h.renamed(name);
          });
      case VrrpEvent.ConflictWon e -> honoured(e.instance(), e.loser());
      case VrrpEvent.LowerPrioritySeen e -> honoured(e.instance(), e.sender());
      case VrrpEvent.MasterSeen e -> honoured(e.instance(), e.master());
      case VrrpEvent.PacketRejected _,
          VrrpEvent.StateChanged _,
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
          VrrpEvent.Warning _ -> {}
    }
  }

  private void honoured(String instance, InetAddress sender) {
    heard.removeIf(h -> h.is(instance, sender));
  }

  /** Whether {@link #look} has to be called: seldom, and never while nothing is dropped. */
  boolean due(long now) {
    if (heard.isEmpty() || now - lookedAt < PERIOD_NANOS) {
      return false;
    }
    lookedAt = now;
    return true;
  }

  /** Removes faults that are over. */
  void look(VrrpSnapshot states, long now) {
    var still = new ArrayList<Heard>();
    for (Heard h : heard) {
      for (VrrpSnapshot.Instance i : states.instances()) {
        if (i.name().equals(h.advert.instance())) {
          long count = i.counters().getOrDefault(h.advert.reason(), 0L);
          long last = h.count >= 0 && count > h.count ? now : h.lastNanos;
          if (now - last <= PERIOD_NANOS + 3 * i.advertInterval().toNanos()) {
            still.add(new Heard(h.advert, count, last));
          }
        }
      }
    }
    heard = still;
  }

  /** All present faults. */
  List<DroppedAdvert> all() {
    return heard.stream().map(Heard::advert).toList();
  }

  /** The senders of these adverts. */
  Set<InetAddress> senders() {
    return heard.stream().map(h -> h.advert.sender()).collect(Collectors.toSet());
  }
}
