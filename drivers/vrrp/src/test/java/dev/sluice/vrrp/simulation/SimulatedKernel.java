package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.lifecycle.KernelObjectInstaller;
import dev.sluice.vrrp.lifecycle.LastAdvertStore;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** What survives a killed daemon: addresses without a lease, and the last adverts. */
final class SimulatedKernel
    implements KernelObjectInstaller<SimulatedInstance>, LastAdvertStore<SimulatedInstance> {
  private final LongSupplier clock;
  private final Set<Integer> held = new HashSet<>();
  private final Map<Integer, Sent> adverts = new HashMap<>();

  private record Sent(int priority, long untilNanos) {}

  SimulatedKernel(LongSupplier clock) {
    this.clock = clock;
  }

  @Override
  public void acquire(SimulatedInstance instance) {
    instance.adopted = false;
    held.add(instance.index);
  }

  @Override
  public void update(SimulatedInstance instance) {}

  @Override
  public void release(SimulatedInstance instance, String cause) {
    instance.adopted = false;
    held.remove(instance.index);
  }

  @Override
  public boolean adopt(SimulatedInstance instance) {
    instance.adopted = hasAllAddresses(instance);
    return instance.adopted;
  }

  @Override
  public boolean hasAdopted(SimulatedInstance instance) {
    return instance.adopted;
  }

  @Override
  public boolean hasAllAddresses(SimulatedInstance instance) {
    return held.contains(instance.index);
  }

  @Override
  public boolean isLeased(SimulatedInstance instance) {
    return false;
  }

  @Override
  public void recordSent(SimulatedInstance instance, int priority, long waitNanos) {
    adverts.put(instance.index, new Sent(priority, clock.getAsLong() + waitNanos));
  }

  @Override
  public void clear(SimulatedInstance instance) {
    adverts.remove(instance.index);
  }

  @Override
  public @Nullable Entry last(SimulatedInstance instance) {
    Sent sent = adverts.get(instance.index);
    return sent == null ? null : new Entry(sent.untilNanos() - clock.getAsLong(), sent.priority());
  }

  @Override
  public void keepOnly(SimulatedInstance instance, List<InetAddress> addresses, String cause) {
    throw new AssertionError("these routers have no floating addresses");
  }
}
