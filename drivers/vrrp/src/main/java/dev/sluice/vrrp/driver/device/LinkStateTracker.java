package dev.sluice.vrrp.driver.device;

import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.global.ProcessSettings.CarrierDelay;
import dev.sluice.config.model.global.ProcessSettings.PolledInterface;
import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.CarrierProbe;
import dev.sluice.linux.netlink.CarrierProbe.PollMethod;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides whether a link counts as up, for the links where that is not simply the kernel's carrier
 * flag. {@code interface_up_down_delays} debounces the carrier, so that a change takes effect only
 * after it has lasted for a while. The {@code linkbeat_…} keywords take the carrier from {@link
 * LinkbeatPoller}, which polls the device driver.
 *
 * <pre>
 * effective state  carrier  result
 * up               lost     down after the down delay, unless the carrier returns first
 * down             present  up after the up delay, unless the carrier is lost first
 * </pre>
 *
 * <p>The result is stored as a carrier override in {@link InterfaceTable}. A deleted device counts
 * as down immediately, without a delay. {@code VrrpEventLoop} owns this object, and uses it only on
 * the VRRP thread.
 */
public final class LinkStateTracker implements AutoCloseable {
  /** As in keepalived, a down delay is capped at two advert intervals minus this margin. */
  private static final Duration DOWN_DELAY_MARGIN = Duration.ofMillis(1);

  private final InterfaceTable interfaces;
  private final LinkbeatPoller linkbeat;
  private final Map<String, Debouncer> debouncers = new LinkedHashMap<>();
  private final Map<String, Boolean> polledCarriers = new HashMap<>();

  /** The delays and the effective state of one link. */
  private static final class Debouncer {
    Duration downDelay = Duration.ZERO;
    Duration upDelay = Duration.ZERO;
    boolean effectiveUp;

    /** The time at which a pending change takes effect, or {@code VrrpTimers.NONE}. */
    long changeAtNanos = VrrpTimers.NONE;

    Debouncer(boolean effectiveUp) {
      this.effectiveUp = effectiveUp;
    }
  }

  /**
   * Creates a tracker without any links. {@code onPolledChange} runs on the VRRP thread when
   * polling reports a device's first or changed carrier.
   */
  public LinkStateTracker(
      InterfaceTable interfaces, EventLoop loop, VrrpListener listener, Runnable onPolledChange) {
    this.interfaces = interfaces;
    this.linkbeat =
        new LinkbeatPoller(
            loop,
            CarrierProbe::open,
            listener,
            (device, carrier) -> {
              if (debouncers.containsKey(device)) {
                polledCarriers.put(device, carrier);
                onPolledChange.run();
              }
            });
  }

  /**
   * Applies the configured delays and polling. A link that remains configured keeps its effective
   * state.
   */
  public void configure(DesiredVrrpConfig desired) {
    Map<String, List<PollMethod>> pollMethods = pollMethodsByInterface(desired);
    Set<String> managedNames = new LinkedHashSet<>(pollMethods.keySet());
    ProcessSettings settings = desired.process();
    settings.carrierDelays().forEach(delay -> managedNames.add(delay.interfaceName()));
    for (String name : List.copyOf(debouncers.keySet())) {
      if (!managedNames.contains(name)) {
        debouncers.remove(name);
        interfaces.overrideCarrier(name, null);
      }
    }
    polledCarriers.keySet().retainAll(pollMethods.keySet());
    for (String name : managedNames) {
      Debouncer debouncer = debouncers.computeIfAbsent(name, n -> new Debouncer(hasCarrier(n)));
      debouncer.downDelay = Duration.ZERO;
      debouncer.upDelay = Duration.ZERO;
      interfaces.overrideCarrier(name, debouncer.effectiveUp);
    }
    for (CarrierDelay delay : settings.carrierDelays()) {
      Debouncer debouncer = debouncers.get(delay.interfaceName());
      if (debouncer != null) {
        debouncer.downDelay = cappedDownDelay(delay, desired.instances());
        debouncer.upDelay = delay.up();
      }
    }
    linkbeat.configure(pollMethods);
  }

  /**
   * Returns the down delay, capped just below two advert intervals of each instance on the
   * interface, as in keepalived 2.2.7.
   */
  private static Duration cappedDownDelay(CarrierDelay delay, List<VrrpInstance> instances) {
    Duration down = delay.down();
    for (VrrpInstance instance : instances) {
      Duration maxDelay =
          instance.timing().advertInterval().multipliedBy(2).minus(DOWN_DELAY_MARGIN);
      if (delay.interfaceName().equals(instance.interfaceName()) && down.compareTo(maxDelay) > 0) {
        down = maxDelay;
      }
    }
    return down;
  }

  /** Returns the interfaces to poll, each with the polling methods to try in order. */
  private static Map<String, List<PollMethod>> pollMethodsByInterface(DesiredVrrpConfig desired) {
    Map<String, List<PollMethod>> pollMethods = new LinkedHashMap<>();
    ProcessSettings settings = desired.process();
    for (PolledInterface polledInterface : settings.linkbeatInterfaces()) {
      String method = polledInterface.method();
      pollMethods.put(
          polledInterface.interfaceName(),
          method == null ? allPollMethods() : List.of(PollMethod.valueOf(method)));
    }
    boolean pollAll = settings.linkbeatPolling() && pollMethods.isEmpty();
    for (VrrpInstance instance : desired.instances()) {
      String name = instance.interfaceName();
      if (name != null && (pollAll || instance.link().linkbeatPolling())) {
        pollMethods.putIfAbsent(name, allPollMethods());
      }
      if (pollAll) {
        addTrackedInterfaces(instance.tracking().interfaces(), pollMethods);
      }
    }
    if (pollAll) {
      for (VrrpSyncGroup group : desired.syncGroups()) {
        addTrackedInterfaces(group.tracking().interfaces(), pollMethods);
      }
    }
    return pollMethods;
  }

  private static void addTrackedInterfaces(
      List<TrackedInterface> trackedInterfaces, Map<String, List<PollMethod>> pollMethods) {
    trackedInterfaces.forEach(trackedInterface ->
        pollMethods.putIfAbsent(trackedInterface.interfaceName(), allPollMethods()));
  }

  private static List<PollMethod> allPollMethods() {
    return List.of(PollMethod.ETHTOOL, PollMethod.MII, PollMethod.IOCTL);
  }

  /**
   * Returns the current carrier without any delay: the polled value if there is one, or else the
   * kernel's flag.
   */
  private boolean hasCarrier(String name) {
    Link link = interfaces.byName(name).orElse(null);
    if (link == null) {
      return false;
    }
    Boolean polledCarrier = polledCarriers.get(name);
    return link.up() && (polledCarrier != null ? polledCarrier : link.running());
  }

  /**
   * Re-evaluates all links. Call it after a link notification, after a poll, and at {@link
   * #deadlineNanos}.
   *
   * @return whether any link has changed its effective state, or has entered or left its up delay
   */
  public boolean evaluate(long nowNanos) {
    boolean changed = false;
    for (Map.Entry<String, Debouncer> entry : debouncers.entrySet()) {
      Debouncer debouncer = entry.getValue();
      boolean carrier = hasCarrier(entry.getKey());
      if (carrier == debouncer.effectiveUp) {
        debouncer.changeAtNanos = VrrpTimers.NONE;
      } else if (debouncer.changeAtNanos == VrrpTimers.NONE) {
        debouncer.changeAtNanos =
            nowNanos + (carrier ? debouncer.upDelay : debouncer.downDelay).toNanos();
      }
      if (carrier != debouncer.effectiveUp && debouncer.changeAtNanos <= nowNanos) {
        debouncer.effectiveUp = carrier;
        debouncer.changeAtNanos = VrrpTimers.NONE;
        interfaces.overrideCarrier(entry.getKey(), carrier);
        changed = true;
      }
      changed |= interfaces.setInUpDelay(entry.getKey(), carrier && !debouncer.effectiveUp);
    }
    return changed;
  }

  public long deadlineNanos() {
    long deadline = VrrpTimers.NONE;
    for (Debouncer debouncer : debouncers.values()) {
      deadline = Math.min(deadline, debouncer.changeAtNanos);
    }
    return deadline;
  }

  @Override
  public void close() {
    linkbeat.close();
  }
}
