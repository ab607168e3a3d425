package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;

/**
 * Detects which services have had activity since the previous poll, so that callers need to process
 * only those. Usually they are a few out of many.
 *
 * <p>The tracker keeps a hash of each service's counters and compares it with the hash of the
 * previous poll. {@code ServiceActivity} polls it on the sweep thread.
 */
public final class ActiveServiceTracker {
  private final Map<VirtualServer.Key, Sample> lastSamples = new HashMap<>();
  private Set<VirtualServer.Key> active = Set.of();
  private int pollCount;

  /** The hash of a service's counters, and the poll that computed it. */
  private static final class Sample {
    long hash;
    int pollNumber;
  }

  /**
   * Compares all services with the previous poll. Services that were added or removed count as
   * active.
   *
   * @param dropped returns, for a service index, the number of packets that reached no server
   * @param activity returns, for a server index, a value that changes whenever one of the server's
   *     counters changes
   */
  public void poll(
      List<ServiceSnapshot> services, IntToLongFunction dropped, IntToLongFunction activity) {
    Set<VirtualServer.Key> changed = findChanged(services, dropped, activity);
    if (lastSamples.size() > services.size()) {
      lastSamples
          .entrySet()
          .removeIf(e -> e.getValue().pollNumber != pollCount && changed.add(e.getKey()));
    }
    active = Set.copyOf(changed);
  }

  /**
   * Compares only the given services with the previous poll. The caller must know that no service
   * was added or removed, and that the other services had no activity.
   */
  public void pollOnly(
      List<ServiceSnapshot> services, IntToLongFunction dropped, IntToLongFunction activity) {
    active = Set.copyOf(findChanged(services, dropped, activity));
  }

  private Set<VirtualServer.Key> findChanged(
      List<ServiceSnapshot> services, IntToLongFunction dropped, IntToLongFunction activity) {
    pollCount++;
    Set<VirtualServer.Key> changed = new HashSet<>();
    for (ServiceSnapshot service : services) {
      long hash = service.index() * 31L + dropped.applyAsLong(service.index());
      for (RealView real : service.realsInUse()) {
        hash = (hash * 31 + real.index()) * 31 + activity.applyAsLong(real.index());
      }
      Sample sample = lastSamples.get(service.key());
      if (sample == null) {
        sample = new Sample();
        lastSamples.put(service.key(), sample);
        changed.add(service.key());
      } else if (sample.hash != hash) {
        changed.add(service.key());
      }
      sample.hash = hash;
      sample.pollNumber = pollCount;
    }
    return changed;
  }

  /**
   * Returns the services that had activity between the last two polls, or were added or removed.
   */
  public Set<VirtualServer.Key> active() {
    return active;
  }
}
