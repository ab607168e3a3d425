package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Adds the pending per-CPU counts of the BPF programs to the shared counters ({@code
 * include/percpu.h}).
 *
 * <p>When several CPUs update the same counter at a high rate, each of them accumulates its changes
 * in a slot of its own, to avoid contention for the cache line. It adds them to the shared counter
 * in its next clock tick, but only if another packet arrives. A reader therefore calls this class
 * before it reads such a counter, which makes the counter exact when no packets arrive.
 *
 * <p>That applies to the connection counts of real servers, and to the drop and half-open counters
 * of services. {@code TrafficCounters} calls the methods, and any thread may do so.
 */
public final class PendingCountCollector {
  private static final long ID_MASK = (1L << Layout.PERCPU_DELTA_SHIFT) - 1;
  private static final long ROW_BYTES = (long) Layout.PERCPU_SLOTS * Layout.PercpuSlot.SIZE;
  private static final int COUNTER_SLOTS = Layout.PERCPU_SLOT_CURSORS - Layout.PERCPU_SLOT_COUNTERS;
  private static final int SLOTS_PER_SERVICE = 4;

  private final MemorySegment config;
  private final MemorySegment perCpuSlots;
  private final MemorySegment loads;
  private final MemorySegment services;
  private final MemorySegment drops;

  public PendingCountCollector(PlaneMaps maps) {
    config = maps.config;
    perCpuSlots = maps.perCpuSlots;
    loads = maps.loads;
    services = maps.services;
    drops = maps.drops;
  }

  /**
   * The content of a slot. The id is either a server's index, or a service's index combined with
   * the number of one of its counters.
   */
  private record PendingCount(int id, long amount) {
    int service() {
      return id >> Layout.PERCPU_COUNTER_BITS;
    }

    int counter() {
      return id & ((1 << Layout.PERCPU_COUNTER_BITS) - 1);
    }
  }

  /**
   * Collects all pending counts. Called once per second, because otherwise the schedulers would
   * never see what a CPU had pending when its packets stopped.
   */
  public void collectAll() {
    // Clear the flag that says that several CPUs open many connections. The BPF programs set it
    // again at once if that is still true.
    config.set(JAVA_SHORT, Layout.Config.MULTI_CPU, (short) 0);
    collect(0, Layout.PERCPU_SLOT_CURSORS);
  }

  /** Collects the pending connection counts of a real server. */
  public void collectServer(int real) {
    collect(real % Layout.PERCPU_SLOT_COUNTERS, 1);
  }

  /** Collects the pending counts of a service, such as its dropped packets. */
  public void collectService(int service) {
    collect(
        Layout.PERCPU_SLOT_COUNTERS + service * SLOTS_PER_SERVICE % COUNTER_SLOTS,
        SLOTS_PER_SERVICE);
  }

  private void collect(int firstSlot, int slotCount) {
    for (long row = 0; row < perCpuSlots.byteSize(); row += ROW_BYTES) {
      for (int slot = firstSlot; slot < firstSlot + slotCount; slot++) {
        PendingCount pending = takePending(perCpuSlots, row, slot);
        if (pending != null && slot < Layout.PERCPU_SLOT_COUNTERS) {
          addToLoad(pending);
        } else if (pending != null) {
          addToCounter(pending);
        }
      }
    }
  }

  /** Atomically empties a slot and returns its content, or null if nothing was pending. */
  private static @Nullable PendingCount takePending(MemorySegment perCpuSlots, long row, int slot) {
    long offset = row + (long) slot * Layout.PercpuSlot.SIZE + Layout.PercpuSlot.PENDING;
    while (true) {
      long pending = SharedMemory.getLong(perCpuSlots, offset);
      if ((pending & ~ID_MASK) == 0) {
        return null;
      }
      if (SharedMemory.compareAndSetLong(perCpuSlots, offset, pending, pending & ID_MASK)) {
        return new PendingCount((int) (pending & ID_MASK), pending >> Layout.PERCPU_DELTA_SHIFT);
      }
    }
  }

  /**
   * Adds to a server's active and inactive connections and updates its overload flag, like {@code
   * load_add_shared} of {@code include/real_load.h}.
   */
  private void addToLoad(PendingCount pending) {
    // The amount is active + (inactive << PERCPU_INACTIVE_SHIFT), and both parts may be negative.
    // The two shifts sign-extend the lower part.
    int unusedBits = Long.SIZE - Layout.PERCPU_INACTIVE_SHIFT;
    long active = pending.amount << unusedBits >> unusedBits;
    long inactive = (pending.amount - active) >> Layout.PERCPU_INACTIVE_SHIFT;
    long offset = (long) pending.id * Layout.RealLoad.SIZE;
    SharedMemory.addLong(loads, offset + Layout.RealLoad.ACTIVE, active);
    SharedMemory.addLong(loads, offset + Layout.RealLoad.INACTIVE, inactive);
    long connections =
        SharedMemory.getLong(loads, offset + Layout.RealLoad.ACTIVE)
            + SharedMemory.getLong(loads, offset + Layout.RealLoad.INACTIVE);
    long upper =
        Integer.toUnsignedLong(
            SharedMemory.getInt(loads, offset + Layout.RealLoad.UPPER_THRESHOLD));
    long lower =
        Integer.toUnsignedLong(
            SharedMemory.getInt(loads, offset + Layout.RealLoad.LOWER_THRESHOLD));
    if (active + inactive > 0 && upper > 0 && connections >= upper) {
      SharedMemory.putInt(loads, offset + Layout.RealLoad.OVERLOADED, 1);
    } else if (active + inactive < 0 && connections < lower) {
      SharedMemory.putInt(loads, offset + Layout.RealLoad.OVERLOADED, 0);
    }
  }

  private void addToCounter(PendingCount pending) {
    if (pending.counter() == Layout.PERCPU_COUNTER_HALF_OPEN) {
      long offset = (long) pending.service() * Layout.Service.SIZE + Layout.Service.HALF_OPEN;
      SharedMemory.addInt(services, offset, (int) pending.amount);
    } else {
      addToDrops(drops, Layout.Drops.SIZE, pending);
    }
  }

  private static void addToDrops(MemorySegment drops, long serviceBytes, PendingCount pending) {
    SharedMemory.addLong(
        drops,
        pending.service() * serviceBytes + (long) pending.counter() * Long.BYTES,
        pending.amount);
  }

  /**
   * Collects the pending drop counts of a plane that is being replaced. Its pending connection
   * counts are not needed, because the new plane counts the connections again.
   *
   * @param serviceBytes the size of one service's record in that plane's table {@code drops}
   */
  static void collectDrops(MemorySegment perCpuSlots, MemorySegment drops, long serviceBytes) {
    for (long row = 0; row < perCpuSlots.byteSize(); row += ROW_BYTES) {
      for (int slot = Layout.PERCPU_SLOT_COUNTERS; slot < Layout.PERCPU_SLOT_CURSORS; slot++) {
        PendingCount pending = takePending(perCpuSlots, row, slot);
        if (pending != null && pending.counter() != Layout.PERCPU_COUNTER_HALF_OPEN) {
          addToDrops(drops, serviceBytes, pending);
        }
      }
    }
  }
}
