package dev.sluice.vrrp.driver;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Announces addresses when a link changes so that neighbours may have a wrong entry, or none: it
 * has another MAC address, it came up, or it was created again.
 *
 * <p>Virtual addresses are announced as at a takeover, and again after {@code garp_master_delay}: a
 * switch port may not forward yet. Where the MAC address is new, so are the machine's own IPv6
 * addresses and the source of the adverts: an IPv6 neighbour keeps its old entry for half a minute,
 * and answers checks to nobody. Other IPv4 addresses are left alone, as arptables may hide them.
 */
final class LinkAnnouncements {
  private record Seen(@Nullable MacAddress mac, boolean running) {}

  private final VrrpEngine engine;
  private final EventLoop.Timer timer;

  /** By index; the engine's own copy also has changes whose notifications are still to come. */
  private final Map<Integer, Seen> seen = new HashMap<>();

  /** Links whose MAC address is not the one that they had at the start. */
  private final Set<Integer> newMac = new HashSet<>();

  private final Set<Integer> changedLinks = new HashSet<>();
  private final Set<InterfaceAddress> newAddresses = new HashSet<>();

  private record Burst(RunningInstance instance, int ifindex) {}

  private final Map<Burst, Long> secondBurstNanos = new HashMap<>();

  LinkAnnouncements(VrrpEngine engine) {
    this.engine = engine;
    this.timer = engine.loop.timer(this::sendSecondBursts);
    engine.interfaces.links().forEach(l -> seen.put(l.index(), new Seen(l.mac(), l.running())));
  }

  void onLink(Link link) {
    Seen before = seen.put(link.index(), new Seen(link.mac(), link.running()));
    boolean otherMac = before == null || !Objects.equals(before.mac(), link.mac());
    if (otherMac) {
      newMac.add(link.index());
    }
    if (link.running() && (before == null || otherMac || !before.running())) {
      changedLinks.add(link.index());
    }
  }

  void onLinkRemoved(Link link) {
    seen.remove(link.index());
    newMac.remove(link.index());
  }

  /** An address is new or has changed; to be called before the engine's copy has it. */
  void onAddress(InterfaceAddress address) {
    // A new link gets its addresses later, and IPv6 ones after duplicate address detection.
    if (newMac.contains(address.ifindex())
        && address.usable()
        && !engine.faults.isVirtual(address.address())
        && engine
            .interfaces
            .find(address.ifindex(), address.address(), address.prefixLength())
            .filter(InterfaceAddress::usable)
            .isEmpty()) {
      newAddresses.add(address);
    }
  }

  /** Queues the announcements for the changes so far, when instances have reacted to them. */
  void flush() {
    if (changedLinks.isEmpty() && newAddresses.isEmpty()) {
      return;
    }
    long now = engine.loop.nowNanos();
    Map<Integer, RunningInstance> users = new HashMap<>();
    Set<InetAddress> sources = new HashSet<>();
    for (RunningInstance instance : engine.instances.values()) {
      if (instance.local() != null) {
        sources.add(instance.local());
      }
      for (int ifindex : links(instance)) {
        users.putIfAbsent(ifindex, instance);
        if (changedLinks.contains(ifindex)) {
          announceVirtual(new Burst(instance, ifindex), now);
          scheduleSecondBurst(new Burst(instance, ifindex), now);
        }
      }
    }
    changedLinks.retainAll(users.keySet());
    changedLinks.retainAll(newMac);
    changedLinks.forEach(ifindex -> newAddresses.addAll(engine.interfaces.addresses(ifindex)));
    Predicate<InterfaceAddress> own =
        a ->
            a.usable()
                && !engine.faults.isVirtual(a.address())
                && (!a.ipv4() || sources.contains(a.address()));
    for (InterfaceAddress address : newAddresses) {
      RunningInstance user = users.get(address.ifindex());
      if (user != null && own.test(address) && isRunning(address.ifindex())) {
        int repeat = user.config().held().garp().repeat();
        engine.announcer.announce(user, address.ifindex(), address.address(), repeat, now);
      }
    }
    changedLinks.clear();
    newAddresses.clear();
  }

  /** The instance's interface, and those of its addresses. */
  private Set<Integer> links(RunningInstance instance) {
    Set<Integer> links = new HashSet<>();
    links.add(instance.ifindex);
    for (KernelObject object : instance.objects()) {
      if (object instanceof KernelObject.Address address) {
        engine.interfaces.byName(address.device()).ifPresent(link -> links.add(link.index()));
      }
    }
    return links;
  }

  private boolean isRunning(int ifindex) {
    return engine.interfaces.byIndex(ifindex).filter(Link::running).isPresent();
  }

  /** Announces those that the instance holds on the link: none, unless it is MASTER. */
  private void announceVirtual(Burst burst, long nowNanos) {
    RunningInstance instance = burst.instance();
    if (engine.instances.get(instance.name()) != instance || !isRunning(burst.ifindex())) {
      return;
    }
    int repeat = instance.config().held().garp().repeat();
    for (KernelObject object : engine.keeper.wantedBy(instance.name())) {
      if (object instanceof KernelObject.Address address
          && engine.keeper.ifindex(address) == burst.ifindex()) {
        engine.announcer.announce(
            instance, burst.ifindex(), address.config().address(), repeat, nowNanos);
      }
    }
  }

  private void scheduleSecondBurst(Burst burst, long nowNanos) {
    long delay = burst.instance().config().held().garp().delay().toNanos();
    // A later takeover has its own two bursts.
    if (delay > 0 && !engine.keeper.wantedBy(burst.instance().name()).isEmpty()) {
      secondBurstNanos.put(burst, nowNanos + delay);
      wakeAt(nowNanos + delay);
    }
  }

  private void wakeAt(long nanos) {
    if (!timer.armed() || nanos < timer.deadlineNanos()) {
      timer.at(nanos);
    }
  }

  private void sendSecondBursts() {
    long now = engine.loop.nowNanos();
    Map.copyOf(secondBurstNanos)
        .forEach((burst, due) -> {
          if (due <= now) {
            secondBurstNanos.remove(burst);
            announceVirtual(burst, now);
          } else {
            wakeAt(due);
          }
        });
    engine.rearm();
  }
}
