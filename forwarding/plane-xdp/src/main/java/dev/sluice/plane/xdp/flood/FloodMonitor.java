package dev.sluice.plane.xdp.flood;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.service.Service;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Reports when a service has a SYN flood, in which the programs make no entries ({@code
 * datapath/service/flood.h}), and when it is over. Runs once a second.
 */
public final class FloodMonitor {
  /** Receives the beginning and the end of a flood. */
  public interface Listener {
    void changed(VirtualServer.Key service, boolean flooded);
  }

  private final MemorySegment services;
  private final Set<VirtualServer.Key> flooded = new HashSet<>();
  private Listener listener = (_, _) -> {};

  public FloodMonitor(MemorySegment services) {
    this.services = services;
  }

  public void listener(Listener next) {
    listener = next;
  }

  /**
   * Looks at all services.
   *
   * @param now jiffies
   * @param calm jiffies without one, after which a flood is over
   * @param handshake in jiffies: for so long programs ask when the last SYN was not remembered
   */
  public void tick(Collection<Service> all, int now, int calm, int handshake) {
    Set<VirtualServer.Key> before = Set.copyOf(flooded);
    flooded.clear();
    for (Service service : all) {
      long at = (long) service.number * Layout.Service.SIZE + Layout.Service.LAST_STATELESS_SYN;
      int last = SharedMemory.getInt(services, at);
      int age = now - last;
      if (last != 0 && age <= calm) {
        flooded.add(service.key);
      } else if (last != 0 && age > 2 * handshake) {
        // Else it would look new again when the clock has gone round.
        boolean _ = SharedMemory.swapInt(services, at, last, 0);
      }
    }
    flooded.stream().filter(key -> !before.contains(key)).forEach(k -> listener.changed(k, true));
    before.stream().filter(key -> !flooded.contains(key)).forEach(k -> listener.changed(k, false));
  }
}
