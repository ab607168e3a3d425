package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.scheduler.SlotTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;

/**
 * The server that a service's {@code maglev} table has for a client now, read from what the
 * programs read: {@code sched_hash} in schedulers/hash.h, without its fallback. While the table is
 * being replaced, the answer may be wrong.
 */
final class MaglevChoice {
  private MaglevChoice() {}

  /**
   * The server's number; 0: there is none, or another scheduler.
   *
   * @param key of the entry in this way of the main table
   */
  static int of(PlaneMaps maps, long way, long key, boolean ipv6) {
    long service = (key >>> Layout.SERVICE_SHIFT) * Layout.Service.SIZE;
    int active = SharedMemory.getInt(maps.services, service + Layout.Service.ACTIVE_RING) & 1;
    long ring = service + Layout.Service.RING + (long) active * Layout.SchedRing.SIZE;
    int policy = maps.services.get(JAVA_INT, ring + Layout.SchedRing.POLICY);
    if ((policy & Layout.POLICY_MASK) != Layout.POLICY_MH
        || maps.services.get(JAVA_INT, ring + Layout.SchedRing.PERIOD) != SlotTable.MAGLEV) {
      return 0;
    }
    int client = Integer.reverseBytes(ipv6 ? folded(maps, way) : (int) key);
    if ((policy & Layout.POLICY_PORT) != 0) {
      client += Short.toUnsignedInt(Short.reverseBytes((short) (key >>> Integer.SIZE)));
    }
    long pick = maps.services.get(JAVA_INT, ring + Layout.SchedRing.BASE);
    long at = (pick + SlotTable.maglevSlot(client)) * Integer.BYTES;
    return at < maps.pool.byteSize() ? maps.pool.get(JAVA_INT, at) & Layout.REAL_MASK : 0;
  }

  private static int folded(PlaneMaps maps, long way) {
    long at = way * Layout.Address.SIZE;
    long both = maps.clients6.get(JAVA_LONG, at) ^ maps.clients6.get(JAVA_LONG, at + Long.BYTES);
    return (int) (both ^ both >>> Integer.SIZE);
  }
}
