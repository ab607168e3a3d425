package dev.sluice.plane.xdp.route;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;

/**
 * Finds the stale neighbors to which the BPF programs are sending packets, so that {@link
 * NextHopResolver} can have the kernel probe them. The kernel's route lookup for BPF programs uses
 * a stale neighbor without probing it.
 *
 * <p>The programs mark a slot in a shared hash table for each next hop that they find in the
 * routing table ({@code fib_lookup_next_hop} in {@code include/hook.h}). Several neighbors may
 * share a slot, in which case an idle neighbor counts as used, too. The core thread reads and
 * clears the marks once a second.
 */
public final class UsedNextHopTracker {
  private static final MemorySegment ALL_ZEROS = MemorySegment.ofArray(new long[Layout.USED_HOPS]);

  private final MemorySegment marks;

  /**
   * Creates a tracker for a plane's table.
   *
   * @param marks the memory of the BPF map {@code used_hops}
   */
  public UsedNextHopTracker(MemorySegment marks) {
    this.marks = marks.asSlice(0, ALL_ZEROS.byteSize());
  }

  /**
   * Returns those of the given neighbors that are stale and were used since the last call, and
   * clears all marks.
   */
  List<Neighbour> takeStale(Collection<Neighbour> neighbors) {
    BitSet used = new BitSet();
    for (int slot = nextMarkedSlot(0); slot >= 0; slot = nextMarkedSlot(slot + 1)) {
      marks.setAtIndex(JAVA_LONG, slot, 0);
      used.set(slot);
    }
    return used.isEmpty()
        ? List.of()
        : neighbors.stream()
            .filter(n -> n.state() == Neighbour.STALE && used.get(slotOf(n)))
            .toList();
  }

  private int nextMarkedSlot(int from) {
    long offset = (long) from * Long.BYTES;
    long end = marks.byteSize();
    long found = MemorySegment.mismatch(marks, offset, end, ALL_ZEROS, offset, end);
    return found < 0 ? -1 : from + (int) (found / Long.BYTES);
  }

  /** Returns the neighbor's slot, by the same hash that the programs use. */
  private static int slotOf(Neighbour n) {
    byte[] address = n.address().getAddress();
    int lastWord = ByteBuffer.wrap(address).getInt(address.length - Integer.BYTES);
    return (lastWord + n.ifindex() * Layout.USED_HOP_STRIDE) & (Layout.USED_HOPS - 1);
  }
}
