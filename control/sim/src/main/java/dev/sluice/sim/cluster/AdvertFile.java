package dev.sluice.sim.cluster;

import dev.sluice.vrrp.lifecycle.AdvertRecord;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The file of last adverts in the runtime directory. It is written in place, even on a full disk.
 */
final class AdvertFile implements AdvertRecord<SimulatedInstance> {
  private final Map<String, RuntimeFiles.LastAdvert> adverts;
  private final MachineClock clock;

  AdvertFile(Machine machine) {
    adverts = machine.files.adverts;
    clock = machine.clock;
  }

  @Override
  public void sent(SimulatedInstance instance, int priority, long waitNanos) {
    adverts.put(
        instance.endpoint.identity(),
        new RuntimeFiles.LastAdvert(priority, clock.nanos() + waitNanos));
  }

  @Override
  public void clear(SimulatedInstance instance) {
    adverts.remove(instance.endpoint.identity());
  }

  @Override
  public @Nullable Entry last(SimulatedInstance instance) {
    RuntimeFiles.LastAdvert last = adverts.get(instance.endpoint.identity());
    return last == null ? null : new Entry(last.validUntil() - clock.nanos(), last.priority());
  }

  void move(String identity, String next) {
    RuntimeFiles.LastAdvert last = adverts.remove(identity);
    if (last != null) {
      adverts.put(next, last);
    }
  }

  void delete() {
    adverts.clear();
  }
}
