package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Collects what busy processors have counted and not yet added to the shared counters ({@code
 * include/percpu.h}). Whoever reads such a counter collects first, so it is exact when no packets
 * come. Any thread may.
 */
public final class HeldCounts {
  private static final long NUMBER = (1L << Layout.PERCPU_DELTA_SHIFT) - 1;
  private static final long ROW_BYTES = (long) Layout.PERCPU_SLOTS * Layout.PercpuSlot.SIZE;
  private static final int COUNTERS = Layout.PERCPU_SLOT_CURSORS - Layout.PERCPU_SLOT_COUNTERS;
  private static final int SLOTS_OF_SERVICE = 4;

  private final MemorySegment config;
  private final MemorySegment owns;
  private final MemorySegment loads;
  private final MemorySegment services;
  private final MemorySegment drops;

  public HeldCounts(PlaneMaps maps) {
    config = maps.config;
    owns = maps.owns;
    loads = maps.loads;
    services = maps.services;
    drops = maps.drops;
  }

  /** What a slot held. */
  private record Held(int number, long amount) {
    int service() {
      return number >> Layout.PERCPU_COUNTER_BITS;
    }

    int counter() {
      return number & ((1 << Layout.PERCPU_COUNTER_BITS) - 1);
    }
  }

  /** Once a second: the schedulers do not see what a processor held when its packets stopped. */
  public void collectAll() {
    // The programs set it again at once, if it still applies.
    config.set(JAVA_SHORT, Layout.Config.MULTI_CPU, (short) 0);
    collect(0, Layout.PERCPU_SLOT_CURSORS);
  }

  /** Collects the connections of a real server. */
  public void collectServer(int real) {
    collect(real % Layout.PERCPU_SLOT_COUNTERS, 1);
  }

  /** Collects the dropped packets of a service. */
  public void collectService(int service) {
    collect(Layout.PERCPU_SLOT_COUNTERS + service * SLOTS_OF_SERVICE % COUNTERS, SLOTS_OF_SERVICE);
  }

  private void collect(int first, int slots) {
    for (long row = 0; row < owns.byteSize(); row += ROW_BYTES) {
      for (int slot = first; slot < first + slots; slot++) {
        Held held = take(owns, row, slot);
        if (held != null && slot < Layout.PERCPU_SLOT_COUNTERS) {
          addToLoad(held);
        } else if (held != null) {
          addToCounter(held);
        }
      }
    }
  }

  /** Empties a slot; null: it held nothing. */
  private static @Nullable Held take(MemorySegment owns, long row, int slot) {
    long at = row + (long) slot * Layout.PercpuSlot.SIZE + Layout.PercpuSlot.PENDING;
    while (true) {
      long held = SharedMemory.getLong(owns, at);
      if ((held & ~NUMBER) == 0) {
        return null;
      }
      if (SharedMemory.swapLong(owns, at, held, held & NUMBER)) {
        return new Held((int) (held & NUMBER), held >> Layout.PERCPU_DELTA_SHIFT);
      }
    }
  }

  /** As {@code load_add_shared} of {@code include/load.h}. */
  private void addToLoad(Held held) {
    int above = Long.SIZE - Layout.PERCPU_INACTIVE_SHIFT;
    long active = held.amount << above >> above;
    long inactive = (held.amount - active) >> Layout.PERCPU_INACTIVE_SHIFT;
    long at = (long) held.number * Layout.RealLoad.SIZE;
    SharedMemory.addLong(loads, at + Layout.RealLoad.ACTIVE, active);
    SharedMemory.addLong(loads, at + Layout.RealLoad.INACTIVE, inactive);
    long connections =
        SharedMemory.getLong(loads, at + Layout.RealLoad.ACTIVE)
            + SharedMemory.getLong(loads, at + Layout.RealLoad.INACTIVE);
    long upper =
        Integer.toUnsignedLong(SharedMemory.getInt(loads, at + Layout.RealLoad.UPPER_THRESHOLD));
    long lower =
        Integer.toUnsignedLong(SharedMemory.getInt(loads, at + Layout.RealLoad.LOWER_THRESHOLD));
    if (active + inactive > 0 && upper > 0 && connections >= upper) {
      SharedMemory.putInt(loads, at + Layout.RealLoad.OVERLOADED, 1);
    } else if (active + inactive < 0 && connections < lower) {
      SharedMemory.putInt(loads, at + Layout.RealLoad.OVERLOADED, 0);
    }
  }

  private void addToCounter(Held held) {
    if (held.counter() == Layout.PERCPU_COUNTER_HALF_OPEN) {
      long at = (long) held.service() * Layout.Service.SIZE + Layout.Service.HALF_OPEN;
      SharedMemory.addInt(services, at, (int) held.amount);
    } else {
      addToDrops(drops, Layout.Drops.SIZE, held);
    }
  }

  private static void addToDrops(MemorySegment drops, long serviceBytes, Held held) {
    SharedMemory.addLong(
        drops, held.service() * serviceBytes + (long) held.counter() * Long.BYTES, held.amount);
  }

  /**
   * Collects the dropped packets of a plane that is being replaced. Its connections are counted
   * anew.
   *
   * @param serviceBytes how much of its table {@code drops} a service has
   */
  static void collectDrops(MemorySegment owns, MemorySegment drops, long serviceBytes) {
    for (long row = 0; row < owns.byteSize(); row += ROW_BYTES) {
      for (int slot = Layout.PERCPU_SLOT_COUNTERS; slot < Layout.PERCPU_SLOT_CURSORS; slot++) {
        Held held = take(owns, row, slot);
        if (held != null && held.counter() != Layout.PERCPU_COUNTER_HALF_OPEN) {
          addToDrops(drops, serviceBytes, held);
        }
      }
    }
  }
}
