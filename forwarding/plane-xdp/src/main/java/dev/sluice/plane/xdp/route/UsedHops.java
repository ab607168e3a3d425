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
 * The next hops that the programs have found in the routing table ({@code fib_lookup_next_hop} in
 * {@code include/hook.h}). Neighbours may share a slot, and then an idle one counts as used, too.
 */
public final class UsedHops {
  private static final MemorySegment UNUSED = MemorySegment.ofArray(new long[Layout.USED_HOPS]);

  private final MemorySegment marks;

  /**
   * @param marks the table {@code used_hops}
   */
  public UsedHops(MemorySegment marks) {
    this.marks = marks.asSlice(0, UNUSED.byteSize());
  }

  /** The stale ones among these neighbours that packets were sent to since the last call. */
  List<Neighbour> takeStale(Collection<Neighbour> neighbours) {
    BitSet used = new BitSet();
    for (int slot = nextMarked(0); slot >= 0; slot = nextMarked(slot + 1)) {
      marks.setAtIndex(JAVA_LONG, slot, 0);
      used.set(slot);
    }
    return used.isEmpty()
        ? List.of()
        : neighbours.stream()
            .filter(n -> n.state() == Neighbour.STALE && used.get(slotOf(n)))
            .toList();
  }

  private int nextMarked(int from) {
    long at = (long) from * Long.BYTES;
    long end = marks.byteSize();
    long found = MemorySegment.mismatch(marks, at, end, UNUSED, at, end);
    return found < 0 ? -1 : from + (int) (found / Long.BYTES);
  }

  private static int slotOf(Neighbour n) {
    byte[] address = n.address().getAddress();
    int last = ByteBuffer.wrap(address).getInt(address.length - Integer.BYTES);
    return (last + n.ifindex() * Layout.USED_HOP_STRIDE) & (Layout.USED_HOPS - 1);
  }
}
