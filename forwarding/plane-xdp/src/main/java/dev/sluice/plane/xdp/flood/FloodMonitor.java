package dev.sluice.plane.xdp.flood;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.service.PlaneService;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Reports the beginning and the end of a SYN flood against a service.
 *
 * <p>During a flood, the BPF programs forward SYNs without creating connection entries ({@code
 * datapath/service/syn_flood.h}), and store the time of the last such SYN in the service's record.
 * This class polls those timestamps and notifies its listener. {@code XdpPlane} calls it once per
 * second, on the thread that owns the plane.
 */
public final class FloodMonitor {
  /** Receives the beginning and the end of a flood. */
  public interface Listener {
    void onFloodChanged(VirtualServer.Key service, boolean flooded);
  }

  private final MemorySegment services;
  private final Set<VirtualServer.Key> flooded = new HashSet<>();
  private Listener listener = (_, _) -> {};

  public FloodMonitor(MemorySegment services) {
    this.services = services;
  }

  public void listener(Listener newListener) {
    listener = newListener;
  }

  /**
   * Reads the timestamps of the services, and reports the floods that have begun or ended.
   *
   * @param now the current time in jiffies
   * @param quietJiffies the time without a stateless SYN after which a flood is over
   * @param handshakeTimeoutJiffies the time after a stateless SYN during which the BPF programs
   *     still need the timestamp, in order to accept the client's ACK
   */
  public void tick(
      Collection<PlaneService> allServices,
      int now,
      int quietJiffies,
      int handshakeTimeoutJiffies) {
    Set<VirtualServer.Key> previouslyFlooded = Set.copyOf(flooded);
    flooded.clear();
    for (PlaneService service : allServices) {
      long offset = (long) service.index * Layout.Service.SIZE + Layout.Service.LAST_STATELESS_SYN;
      int lastStatelessSyn = SharedMemory.getInt(services, offset);
      int age = now - lastStatelessSyn;
      if (lastStatelessSyn != 0 && age <= quietJiffies) {
        flooded.add(service.key);
      } else if (lastStatelessSyn != 0 && age > 2 * handshakeTimeoutJiffies) {
        // Clear the old timestamp, which would seem recent again when the clock wraps around.
        boolean _ = SharedMemory.compareAndSetInt(services, offset, lastStatelessSyn, 0);
      }
    }
    flooded.stream()
        .filter(key -> !previouslyFlooded.contains(key))
        .forEach(k -> listener.onFloodChanged(k, true));
    previouslyFlooded.stream()
        .filter(key -> !flooded.contains(key))
        .forEach(k -> listener.onFloodChanged(k, false));
  }
}
