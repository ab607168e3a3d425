package dev.sluice.sim.cluster;

import dev.sluice.vrrp.lifecycle.LastAdvertStore;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the file in the runtime directory in which VRRP records each instance's last advert. A
 * restarted daemon reads the file to decide whether it may continue as master.
 *
 * <p>The entries are kept in the host's {@link SimulatedHostFiles}, so they survive a kill. The
 * real file is written in place, so writes succeed even on a full disk.
 */
final class SimulatedAdvertFile implements LastAdvertStore<SimulatedVrrpInstance> {
  private final Map<String, SimulatedHostFiles.LastAdvert> adverts;
  private final HostClock clock;

  SimulatedAdvertFile(SimulatedHost host) {
    adverts = host.files.adverts;
    clock = host.clock;
  }

  @Override
  public void recordSent(SimulatedVrrpInstance instance, int priority, long waitNanos) {
    adverts.put(
        instance.endpoint.identity(),
        new SimulatedHostFiles.LastAdvert(priority, clock.nanos() + waitNanos));
  }

  @Override
  public void clear(SimulatedVrrpInstance instance) {
    adverts.remove(instance.endpoint.identity());
  }

  @Override
  public @Nullable Entry last(SimulatedVrrpInstance instance) {
    SimulatedHostFiles.LastAdvert last = adverts.get(instance.endpoint.identity());
    return last == null ? null : new Entry(last.validUntil() - clock.nanos(), last.priority());
  }

  /** Moves an instance's entry to the identity that the instance has after a reload. */
  void move(String identity, String next) {
    SimulatedHostFiles.LastAdvert last = adverts.remove(identity);
    if (last != null) {
      adverts.put(next, last);
    }
  }

  void delete() {
    adverts.clear();
  }
}
