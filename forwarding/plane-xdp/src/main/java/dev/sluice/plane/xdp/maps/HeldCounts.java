package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Collects what busy processors have counted and not yet added to the shared counters ({@code
 * include/busy.h}). Whoever reads such a counter collects first, so it is exact when no packets
 * come. Any thread may.
 */
public final class HeldCounts {
  private static final long NUMBER = (1L << Layout.OWN_SHIFT) - 1;
  private static final long ROW_BYTES = (long) Layout.OWN_SLOTS * Layout.Own.SIZE;
  private static final int COUNTERS = Layout.OWN_TURNS - Layout.OWN_COUNTERS;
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
      return number >> Layout.OWN_COUNTER_BITS;
    }

    int counter() {
      return number & ((1 << Layout.OWN_COUNTER_BITS) - 1);
    }
  }

  /** Once a second: the schedulers do not see what a processor held when its packets stopped. */
  public void collectAll() {
    // The programs set it again at once, if it still applies.
    config.set(JAVA_SHORT, Layout.Config.SEVERAL, (short) 0);
    collect(0, Layout.OWN_TURNS);
  }

  /** Collects the connections of a real server. */
  public void collectServer(int real) {
    collect(real % Layout.OWN_COUNTERS, 1);
  }

  /** Collects the dropped packets of a service. */
  public void collectService(int service) {
    collect(Layout.OWN_COUNTERS + service * SLOTS_OF_SERVICE % COUNTERS, SLOTS_OF_SERVICE);
  }

  private void collect(int first, int slots) {
    for (long row = 0; row < owns.byteSize(); row += ROW_BYTES) {
      for (int slot = first; slot < first + slots; slot++) {
        Held held = take(owns, row, slot);
        if (held != null && slot < Layout.OWN_COUNTERS) {
          addToLoad(held);
        } else if (held != null) {
          addToCounter(held);
        }
      }
    }
  }

  /** Empties a slot; null: it held nothing. */
  private static @Nullable Held take(MemorySegment owns, long row, int slot) {
    long at = row + (long) slot * Layout.Own.SIZE + Layout.Own.HELD;
    while (true) {
      long held = SharedMemory.getLong(owns, at);
      if ((held & ~NUMBER) == 0) {
        return null;
      }
      if (SharedMemory.swapLong(owns, at, held, held & NUMBER)) {
        return new Held((int) (held & NUMBER), held >> Layout.OWN_SHIFT);
      }
    }
  }

  /** As {@code add_to_load} of {@code include/load.h}. */
  private void addToLoad(Held held) {
    int above = Long.SIZE - Layout.OWN_INACTIVE_SHIFT;
    long active = held.amount << above >> above;
    long inactive = (held.amount - active) >> Layout.OWN_INACTIVE_SHIFT;
    long at = (long) held.number * Layout.Load.SIZE;
    SharedMemory.addLong(loads, at + Layout.Load.ACTIVE, active);
    SharedMemory.addLong(loads, at + Layout.Load.INACTIVE, inactive);
    long connections =
        SharedMemory.getLong(loads, at + Layout.Load.ACTIVE)
            + SharedMemory.getLong(loads, at + Layout.Load.INACTIVE);
    long upper = Integer.toUnsignedLong(SharedMemory.getInt(loads, at + Layout.Load.UPPER));
    long lower = Integer.toUnsignedLong(SharedMemory.getInt(loads, at + Layout.Load.LOWER));
    if (active + inactive > 0 && upper > 0 && connections >= upper) {
      SharedMemory.putInt(loads, at + Layout.Load.OVERLOADED, 1);
    } else if (active + inactive < 0 && connections < lower) {
      SharedMemory.putInt(loads, at + Layout.Load.OVERLOADED, 0);
    }
  }

  private void addToCounter(Held held) {
    if (held.counter() == Layout.OWN_HALF_OPEN) {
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
      for (int slot = Layout.OWN_COUNTERS; slot < Layout.OWN_TURNS; slot++) {
        Held held = take(owns, row, slot);
        if (held != null && held.counter() != Layout.OWN_HALF_OPEN) {
          addToDrops(drops, serviceBytes, held);
        }
      }
    }
  }
}
