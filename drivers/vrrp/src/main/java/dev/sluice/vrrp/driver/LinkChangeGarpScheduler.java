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
 * Queues gratuitous ARP (GARP) and unsolicited neighbor advertisements when a link changes in a way
 * that may leave neighbors with a wrong or missing cache entry: the link gets another MAC address,
 * comes up, or is recreated.
 *
 * <p>A master's virtual addresses on the link get one burst immediately, as at a takeover. They get
 * a second burst after {@code garp_master_delay}, because the switch port may not be forwarding
 * yet.
 *
 * <p>If the MAC address is new, the host's own IPv6 addresses and the source address of the adverts
 * get a burst as well. Otherwise an IPv6 neighbor would keep its stale entry for half a minute, and
 * send its replies to health checks to the old MAC address. The host's other IPv4 addresses are
 * skipped, because arptables may be hiding them on purpose.
 *
 * <p>{@link NetworkMonitor} reports changes to this class and then calls {@link #flush}, all on the
 * VRRP thread.
 */
final class LinkChangeGarpScheduler {
  private record LinkState(@Nullable MacAddress mac, boolean running) {}

  private final VrrpEventLoop engine;
  private final EventLoop.Timer timer;

  /**
   * The last notified state of each link, by interface index. The driver's interface table cannot
   * serve for the comparison, because it already includes the daemon's own changes before their
   * notifications arrive.
   */
  private final Map<Integer, LinkState> lastStates = new HashMap<>();

  /** The indexes of links that were created or changed their MAC address since startup. */
  private final Set<Integer> linksWithNewMac = new HashSet<>();

  /** The indexes of links that need GARP at the next {@link #flush}. */
  private final Set<Integer> changedLinks = new HashSet<>();

  private final Set<InterfaceAddress> newAddresses = new HashSet<>();

  /** Identifies the GARP burst for one instance's addresses on one link. */
  private record Burst(RunningInstance instance, int ifindex) {}

  private final Map<Burst, Long> secondBurstNanos = new HashMap<>();

  LinkChangeGarpScheduler(VrrpEventLoop engine) {
    this.engine = engine;
    this.timer = engine.loop.timer(this::sendSecondBursts);
    engine
        .interfaces
        .links()
        .forEach(link -> lastStates.put(link.index(), new LinkState(link.mac(), link.running())));
  }

  void onLink(Link link) {
    LinkState before = lastStates.put(link.index(), new LinkState(link.mac(), link.running()));
    boolean macChanged = before == null || !Objects.equals(before.mac(), link.mac());
    if (macChanged) {
      linksWithNewMac.add(link.index());
    }
    if (link.running() && (before == null || macChanged || !before.running())) {
      changedLinks.add(link.index());
    }
  }

  void onLinkRemoved(Link link) {
    lastStates.remove(link.index());
    linksWithNewMac.remove(link.index());
  }

  /**
   * Handles a new or changed address. Must be called before the driver's interface table is
   * updated, so that an address that has just become usable can be recognized.
   */
  void onAddress(InterfaceAddress address) {
    // A new link gets its addresses after the link notification, and IPv6 addresses become usable
    // only after duplicate address detection.
    if (linksWithNewMac.contains(address.ifindex())
        && address.usable()
        && !engine.interfaceFaults.isVirtual(address.address())
        && engine
            .interfaces
            .find(address.ifindex(), address.address(), address.prefixLength())
            .filter(InterfaceAddress::usable)
            .isEmpty()) {
      newAddresses.add(address);
    }
  }

  /**
   * Queues GARP for the changes collected so far. Call it after the instances have reacted to them.
   */
  void flush() {
    if (changedLinks.isEmpty() && newAddresses.isEmpty()) {
      return;
    }
    long now = engine.loop.nowNanos();
    Map<Integer, RunningInstance> instanceByLink = new HashMap<>();
    Set<InetAddress> advertSources = new HashSet<>();
    for (RunningInstance instance : engine.instances.values()) {
      if (instance.sourceAddress() != null) {
        advertSources.add(instance.sourceAddress());
      }
      for (int ifindex : linksOf(instance)) {
        instanceByLink.putIfAbsent(ifindex, instance);
        if (changedLinks.contains(ifindex)) {
          enqueueVipGarps(new Burst(instance, ifindex), now);
          scheduleSecondBurst(new Burst(instance, ifindex), now);
        }
      }
    }
    // The host's own addresses get GARP only on links that VRRP uses and whose MAC address is new.
    changedLinks.retainAll(instanceByLink.keySet());
    changedLinks.retainAll(linksWithNewMac);
    changedLinks.forEach(ifindex -> newAddresses.addAll(engine.interfaces.addresses(ifindex)));
    Predicate<InterfaceAddress> isHostAddress =
        a ->
            a.usable()
                && !engine.interfaceFaults.isVirtual(a.address())
                && (!a.ipv4() || advertSources.contains(a.address()));
    for (InterfaceAddress address : newAddresses) {
      RunningInstance linkInstance = instanceByLink.get(address.ifindex());
      if (linkInstance != null && isHostAddress.test(address) && isRunning(address.ifindex())) {
        int repeat = linkInstance.config().held().garp().repeat();
        engine.garpSender.enqueue(linkInstance, address.ifindex(), address.address(), repeat, now);
      }
    }
    changedLinks.clear();
    newAddresses.clear();
  }

  /** Returns the indexes of the instance's interface and of the devices of its addresses. */
  private Set<Integer> linksOf(RunningInstance instance) {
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

  /**
   * Queues GARP for the virtual addresses that the instance has installed on the link. A backup
   * normally has none.
   */
  private void enqueueVipGarps(Burst burst, long nowNanos) {
    RunningInstance instance = burst.instance();
    if (engine.instances.get(instance.name()) != instance || !isRunning(burst.ifindex())) {
      return;
    }
    int repeat = instance.config().held().garp().repeat();
    for (KernelObject object : engine.kernelObjects.desiredBy(instance.name())) {
      if (object instanceof KernelObject.Address address
          && engine.kernelObjects.ifindex(address) == burst.ifindex()) {
        engine.garpSender.enqueue(
            instance, burst.ifindex(), address.config().address(), repeat, nowNanos);
      }
    }
  }

  private void scheduleSecondBurst(Burst burst, long nowNanos) {
    long delay = burst.instance().config().held().garp().delay().toNanos();
    // Skip an instance that has no addresses. If it takes over later, the takeover sends two bursts
    // anyway.
    if (delay > 0 && !engine.kernelObjects.desiredBy(burst.instance().name()).isEmpty()) {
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
        .forEach((burst, sendAtNanos) -> {
          if (sendAtNanos <= now) {
            secondBurstNanos.remove(burst);
            enqueueVipGarps(burst, now);
          } else {
            wakeAt(sendAtNanos);
          }
        });
    engine.flushAndRearm();
  }
}
