package dev.sluice.plane.xdp.service;

import dev.sluice.lvs.PlaneException;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A first-fit allocator for the BPF array that holds the schedules of all services. A schedule is a
 * run of slots, each with the index of a real server.
 *
 * <p>A released extent is reused only after the second following {@link #tick}, because a BPF
 * program on another CPU may still be reading it. {@link ScheduleWriter} uses the pool on the core
 * thread.
 */
final class ScheduleSlotAllocator {
  /**
   * A contiguous part of the pool.
   *
   * @param base the index of the first slot, a multiple of {@link Layout#POOL_LINE}
   * @param length the number of slots, also a multiple of {@link Layout#POOL_LINE}
   */
  record Extent(int base, int length) {
    static final Extent NONE = new Extent(0, 0);
  }

  private final MemorySegment memory;

  /** The length of each free extent, by its first slot. */
  private final TreeMap<Integer, Integer> freeExtents = new TreeMap<>();

  /** The released extents that may not be reused yet, in one list for each tick. */
  private final Deque<List<Extent>> quarantine = new ArrayDeque<>();

  ScheduleSlotAllocator(MemorySegment memory) {
    this.memory = memory;
    freeExtents.put(0, (int) (memory.byteSize() / 4));
    quarantine.add(new ArrayList<>());
  }

  /** Marks the slots as allocated that a schedule of an adopted plane occupies. */
  void reserve(int base, int slots) {
    if (slots == 0) {
      return;
    }
    int from = base / Layout.POOL_LINE * Layout.POOL_LINE;
    int length = roundUp(base + slots - from);
    var extent = freeExtents.floorEntry(from);
    if (extent == null || extent.getKey() + extent.getValue() < from + length) {
      throw new PlaneException("the running plane's tables overlap");
    }
    int start = extent.getKey();
    int end = start + extent.getValue();
    freeExtents.remove(start);
    if (start < from) {
      freeExtents.put(start, from - start);
    }
    if (from + length < end) {
      freeExtents.put(from + length, end - from - length);
    }
  }

  /**
   * Allocates an extent of at least the given number of slots. Returns null if no free extent is
   * large enough.
   */
  @Nullable Extent allocate(int slots) {
    if (slots == 0) {
      return Extent.NONE;
    }
    int length = roundUp(slots);
    Integer base = findFirstFit(length);
    Integer size = base == null ? null : freeExtents.remove(base);
    if (base == null || size == null) {
      return null;
    }
    if (size > length) {
      freeExtents.put(base + length, size - length);
    }
    return new Extent(base, length);
  }

  /** Returns whether {@link #allocate} would succeed. */
  boolean canAllocate(int slots) {
    return slots == 0 || findFirstFit(roundUp(slots)) != null;
  }

  private @Nullable Integer findFirstFit(int length) {
    for (var extent : freeExtents.entrySet()) {
      if (extent.getValue() >= length) {
        return extent.getKey();
      }
    }
    return null;
  }

  private static int roundUp(int slots) {
    return (slots + Layout.POOL_LINE - 1) / Layout.POOL_LINE * Layout.POOL_LINE;
  }

  /** Writes server indexes into an extent, starting at its first slot. */
  void write(Extent extent, int[] reals) {
    MemorySegment.copy(reals, 0, memory, ValueLayout.JAVA_INT, extent.base * 4L, reals.length);
  }

  int read(int slot) {
    return memory.get(ValueLayout.JAVA_INT, slot * 4L);
  }

  /** Shrinks an extent in place to the given number of slots, and releases the rest. */
  Extent shorten(Extent extent, int slots) {
    int length = roundUp(slots);
    release(new Extent(extent.base + length, extent.length - length));
    return new Extent(extent.base, length);
  }

  /** Releases an extent, which becomes available again after two ticks. */
  void release(Extent extent) {
    if (extent.length > 0) {
      quarantine.getLast().add(extent);
    }
  }

  /** Frees the extents whose quarantine is over. Call it once a second. */
  void tick() {
    quarantine.add(new ArrayList<>());
    if (quarantine.size() > 2) {
      for (Extent e : quarantine.removeFirst()) {
        addToFreeList(e);
      }
    }
  }

  /** Adds an extent to the free list, and merges it with adjacent free extents. */
  private void addToFreeList(Extent e) {
    int base = e.base;
    int length = e.length;
    var predecessor = freeExtents.lowerEntry(base);
    if (predecessor != null && predecessor.getKey() + predecessor.getValue() == base) {
      base = predecessor.getKey();
      length += predecessor.getValue();
    }
    Integer successorLength = freeExtents.remove(e.base + e.length);
    if (successorLength != null) {
      length += successorLength;
    }
    freeExtents.put(base, length);
  }
}
