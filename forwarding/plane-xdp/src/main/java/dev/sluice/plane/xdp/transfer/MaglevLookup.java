package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.scheduler.HashSchedulerTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;

/**
 * Computes in Java which server a service's {@code maglev} table currently has for a client.
 * Connection sync uses the result to skip connections that any other director would send to the
 * same server anyway.
 *
 * <p>The lookup reads the same memory as the BPF programs, and mirrors {@code sched_hash} in
 * schedulers/hash.h without its fallback. The result may be wrong while the table is being
 * replaced.
 */
final class MaglevLookup {
  private MaglevLookup() {}

  /**
   * Returns the index of the server for the client of a connection entry, or 0 if there is no
   * server or the service does not use a Maglev table.
   *
   * @param way the entry's slot in the main connection table
   * @param key the entry's key
   */
  static int serverFor(PlaneMaps maps, long way, long key, boolean ipv6) {
    long serviceOffset = (key >>> Layout.SERVICE_SHIFT) * Layout.Service.SIZE;
    int active = SharedMemory.getInt(maps.services, serviceOffset + Layout.Service.ACTIVE_RING) & 1;
    long ringOffset = serviceOffset + Layout.Service.RING + (long) active * Layout.SchedRing.SIZE;
    int policy = maps.services.get(JAVA_INT, ringOffset + Layout.SchedRing.POLICY);
    if ((policy & Layout.POLICY_MASK) != Layout.POLICY_MH
        || maps.services.get(JAVA_INT, ringOffset + Layout.SchedRing.PERIOD)
            != HashSchedulerTable.MAGLEV_SLOTS) {
      return 0;
    }
    int client = Integer.reverseBytes(ipv6 ? foldIpv6Client(maps, way) : (int) key);
    if ((policy & Layout.POLICY_PORT) != 0) {
      client += Short.toUnsignedInt(Short.reverseBytes((short) (key >>> Integer.SIZE)));
    }
    long firstSlot = maps.services.get(JAVA_INT, ringOffset + Layout.SchedRing.BASE);
    long offset = (firstSlot + HashSchedulerTable.maglevSlot(client)) * Integer.BYTES;
    return offset < maps.schedulePool.byteSize()
        ? maps.schedulePool.get(JAVA_INT, offset) & Layout.REAL_MASK
        : 0;
  }

  private static int foldIpv6Client(PlaneMaps maps, long way) {
    long offset = way * Layout.Address.SIZE;
    long xorOfHalves =
        maps.clients6.get(JAVA_LONG, offset) ^ maps.clients6.get(JAVA_LONG, offset + Long.BYTES);
    return (int) (xorOfHalves ^ xorOfHalves >>> Integer.SIZE);
  }
}
