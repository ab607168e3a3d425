package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * The dirty bits of the main connection table, by which connection sync finds the changed entries
 * without scanning the table ({@code datapath/sync/change_flags.h}).
 *
 * <p>The bitmap has two levels. Each way (slot) of the table has two bits: one for a change on this
 * director, and one for an entry that was received from a peer. Each block of ways has a further
 * bit, which says that some of its ways are flagged. The BPF programs flag a new entry, a new
 * state, and the first packet after a silence.
 *
 * <p>Any thread may call {@link #markChanged}. The methods that read the flags share buffers, so
 * there must be only one reader.
 */
public final class ConnectionDirtyBits {
  /** The first packet of a connection after a silence of this length counts as a change. */
  public static final int QUIET_SECONDS = 8;

  private static final int BLOCK_BYTES = Layout.BLOCK_WAYS / Long.SIZE * Layout.WayFlags.SIZE;
  private static final int FLAG_WORDS = Layout.WayFlags.SIZE / Long.BYTES;
  private static final long[] NO_BLOCKS = new long[Layout.BLOCK_WORDS];

  private final MemorySegment wayFlags;
  private final MemorySegment blockFlags;
  private final MemorySegment config;

  // Heap copies of the flags. They are read in bulk, because each access to mapped memory costs a
  // check.
  private final long[] blockWords = new long[Layout.BLOCK_WORDS];
  private final long[] wayWords = new long[BLOCK_BYTES / Long.BYTES];

  /** Receives flagged ways. */
  public interface Visitor {
    /**
     * Handles one flagged way.
     *
     * @param changed whether the entry was changed on this director
     * @param fromPeer whether another director's entry was written to the way
     */
    void visit(int way, boolean changed, boolean fromPeer);
  }

  ConnectionDirtyBits(MemorySegment wayFlags, MemorySegment blockFlags, MemorySegment config) {
    this.wayFlags = wayFlags;
    this.blockFlags = blockFlags;
    this.config = config;
  }

  /**
   * Clears the flags of all ways, and makes the BPF programs flag changes from now on.
   *
   * @param quietJiffies the length of a silence after which a packet counts as a change
   */
  public void start(int quietJiffies) {
    SharedMemory.putInt(config, Layout.Config.SYNC_IDLE_THRESHOLD, quietJiffies);
    // Visit every block: a reader that was killed may have left way flags in a block whose own bit
    // is clear.
    for (int block = 0; (long) block * BLOCK_BYTES < wayFlags.byteSize(); block++) {
      drain(block, (_, _, _) -> {});
    }
    SharedMemory.awaitInFlightPackets();
  }

  /** Makes the BPF programs stop flagging changes, until {@link #start}. */
  public void stop() {
    SharedMemory.putInt(config, Layout.Config.SYNC_IDLE_THRESHOLD, 0);
  }

  /** Flags an entry that Java code has changed. */
  public void markChanged(long way) {
    long block = way / Layout.BLOCK_WAYS;
    SharedMemory.orLong(
        wayFlags, way / Long.SIZE * Layout.WayFlags.SIZE + Layout.WayFlags.CHANGED, 1L << way);
    SharedMemory.orLong(blockFlags, block / Long.SIZE * Long.BYTES, 1L << block);
  }

  /** Returns whether no way is flagged. */
  public boolean isEmpty() {
    MemorySegment.copy(blockFlags, JAVA_LONG, 0, blockWords, 0, blockWords.length);
    return Arrays.equals(blockWords, NO_BLOCKS);
  }

  /**
   * Returns whether any way is flagged as changed on this director, as opposed to received from a
   * peer.
   */
  public boolean hasLocalChanges() {
    MemorySegment.copy(blockFlags, JAVA_LONG, 0, blockWords, 0, blockWords.length);
    for (int word = 0; word < blockWords.length; word++) {
      for (long bits = blockWords[word]; bits != 0; bits &= bits - 1) {
        if (hasLocalChanges(word * Long.SIZE + Long.numberOfTrailingZeros(bits))) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean hasLocalChanges(int block) {
    int words = copyBlockFlags(block);
    long changed = 0;
    for (int i = Layout.WayFlags.CHANGED / Long.BYTES; i < words; i += FLAG_WORDS) {
      changed |= wayWords[i];
    }
    return changed != 0;
  }

  /** Copies the way flags of a block to {@link #wayWords}, and returns the number of words. */
  private int copyBlockFlags(int block) {
    long from = (long) block * BLOCK_BYTES;
    int words = (int) Math.min(wayWords.length, (wayFlags.byteSize() - from) / Long.BYTES);
    MemorySegment.copy(wayFlags, JAVA_LONG, from, wayWords, 0, words);
    return words;
  }

  /**
   * Visits all flagged ways. Each flag is cleared before its way is visited, so that a later change
   * sets it again and is not lost.
   */
  public void drain(Visitor visitor) {
    if (isEmpty()) {
      return;
    }
    for (int word = 0; word < blockWords.length; word++) {
      for (long bits = getAndClear(blockFlags, (long) word * Long.BYTES, blockWords[word]);
          bits != 0;
          bits &= bits - 1) {
        drain(word * Long.SIZE + Long.numberOfTrailingZeros(bits), visitor);
      }
    }
  }

  private void drain(int block, Visitor visitor) {
    long from = (long) block * BLOCK_BYTES;
    int words = copyBlockFlags(block);
    for (int i = 0; i < words; i += FLAG_WORDS) {
      long wasChanged = wayWords[i + Layout.WayFlags.CHANGED / Long.BYTES];
      long wasFromPeer = wayWords[i + Layout.WayFlags.FROM_PEER / Long.BYTES];
      if ((wasChanged | wasFromPeer) == 0) {
        continue;
      }
      long offset = from + (long) i * Long.BYTES;
      long changed = getAndClear(wayFlags, offset + Layout.WayFlags.CHANGED, wasChanged);
      long fromPeer = getAndClear(wayFlags, offset + Layout.WayFlags.FROM_PEER, wasFromPeer);
      int firstWay = block * Layout.BLOCK_WAYS + i / FLAG_WORDS * Long.SIZE;
      for (long bits = changed | fromPeer; bits != 0; bits &= bits - 1) {
        long bit = Long.lowestOneBit(bits);
        visitor.visit(
            firstWay + Long.numberOfTrailingZeros(bit),
            (changed & bit) != 0,
            (fromPeer & bit) != 0);
      }
    }
  }

  private static long getAndClear(MemorySegment flags, long offset, long lastRead) {
    return lastRead == 0 ? 0 : SharedMemory.exchangeLong(flags, offset, 0);
  }
}
