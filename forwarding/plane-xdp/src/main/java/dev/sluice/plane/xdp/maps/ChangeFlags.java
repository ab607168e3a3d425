package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * The ways of the main connection table that the programs have flagged: {@code
 * datapath/sync/change_flags.h}. Any thread may {@link #note}; there is one reader.
 */
public final class ChangeFlags {
  /** A packet after so long a silence is a change. */
  public static final int QUIET_SECONDS = 8;

  private static final int BLOCK_BYTES = Layout.BLOCK_WAYS / Long.SIZE * Layout.WayFlags.SIZE;
  private static final int FLAG_WORDS = Layout.WayFlags.SIZE / Long.BYTES;
  private static final long[] NO_BLOCKS = new long[Layout.BLOCK_WORDS];

  private final MemorySegment ways;
  private final MemorySegment blocks;
  private final MemorySegment config;

  // Copies, as shared memory costs a check for each word that is read.
  private final long[] blockWords = new long[Layout.BLOCK_WORDS];
  private final long[] wayWords = new long[BLOCK_BYTES / Long.BYTES];

  /** Receives flagged ways. */
  public interface Visitor {
    /**
     * One way.
     *
     * @param changed the entry was changed here
     * @param copied another director's entry was written there
     */
    void visit(int way, boolean changed, boolean copied);
  }

  ChangeFlags(MemorySegment ways, MemorySegment blocks, MemorySegment config) {
    this.ways = ways;
    this.blocks = blocks;
    this.config = config;
  }

  /**
   * Forgets all flags, and has the programs flag what changes from now on.
   *
   * @param quiet jiffies of silence after which a packet is a change
   */
  public void start(int quiet) {
    SharedMemory.putInt(config, Layout.Config.SYNC_IDLE_THRESHOLD, quiet);
    // A reader that was killed may have left flags in blocks that have none.
    for (int block = 0; (long) block * BLOCK_BYTES < ways.byteSize(); block++) {
      drain(block, (_, _, _) -> {});
    }
    SharedMemory.letProgramsPass();
  }

  /** The programs flag nothing until {@link #start}. */
  public void stop() {
    SharedMemory.putInt(config, Layout.Config.SYNC_IDLE_THRESHOLD, 0);
  }

  /** Flags an entry that Java has written. */
  public void note(long way) {
    long block = way / Layout.BLOCK_WAYS;
    SharedMemory.orLong(
        ways, way / Long.SIZE * Layout.WayFlags.SIZE + Layout.WayFlags.CHANGED, 1L << way);
    SharedMemory.orLong(blocks, block / Long.SIZE * Long.BYTES, 1L << block);
  }

  /** Whether no way is flagged. */
  public boolean isEmpty() {
    MemorySegment.copy(blocks, JAVA_LONG, 0, blockWords, 0, blockWords.length);
    return Arrays.equals(blockWords, NO_BLOCKS);
  }

  /** Whether a way is flagged that was changed here, and not only written for another director. */
  public boolean hasOwnChanges() {
    MemorySegment.copy(blocks, JAVA_LONG, 0, blockWords, 0, blockWords.length);
    for (int word = 0; word < blockWords.length; word++) {
      for (long bits = blockWords[word]; bits != 0; bits &= bits - 1) {
        if (hasOwnChanges(word * Long.SIZE + Long.numberOfTrailingZeros(bits))) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean hasOwnChanges(int block) {
    int words = copyWays(block);
    long changed = 0;
    for (int i = Layout.WayFlags.CHANGED / Long.BYTES; i < words; i += FLAG_WORDS) {
      changed |= wayWords[i];
    }
    return changed != 0;
  }

  /** Copies a block's flags to {@link #wayWords}, and returns how many words they are. */
  private int copyWays(int block) {
    long from = (long) block * BLOCK_BYTES;
    int words = (int) Math.min(wayWords.length, (ways.byteSize() - from) / Long.BYTES);
    MemorySegment.copy(ways, JAVA_LONG, from, wayWords, 0, words);
    return words;
  }

  /** Clears each flag and then visits its way, so that no later change is lost. */
  public void drain(Visitor visitor) {
    if (isEmpty()) {
      return;
    }
    for (int word = 0; word < blockWords.length; word++) {
      for (long bits = take(blocks, (long) word * Long.BYTES, blockWords[word]);
          bits != 0;
          bits &= bits - 1) {
        drain(word * Long.SIZE + Long.numberOfTrailingZeros(bits), visitor);
      }
    }
  }

  private void drain(int block, Visitor visitor) {
    long from = (long) block * BLOCK_BYTES;
    int words = copyWays(block);
    for (int i = 0; i < words; i += FLAG_WORDS) {
      long wasChanged = wayWords[i + Layout.WayFlags.CHANGED / Long.BYTES];
      long wasCopied = wayWords[i + Layout.WayFlags.FROM_PEER / Long.BYTES];
      if ((wasChanged | wasCopied) == 0) {
        continue;
      }
      long at = from + (long) i * Long.BYTES;
      long changed = take(ways, at + Layout.WayFlags.CHANGED, wasChanged);
      long copied = take(ways, at + Layout.WayFlags.FROM_PEER, wasCopied);
      int first = block * Layout.BLOCK_WAYS + i / FLAG_WORDS * Long.SIZE;
      for (long bits = changed | copied; bits != 0; bits &= bits - 1) {
        long bit = Long.lowestOneBit(bits);
        visitor.visit(
            first + Long.numberOfTrailingZeros(bit), (changed & bit) != 0, (copied & bit) != 0);
      }
    }
  }

  private static long take(MemorySegment flags, long at, long copy) {
    return copy == 0 ? 0 : SharedMemory.exchangeLong(flags, at, 0);
  }
}
