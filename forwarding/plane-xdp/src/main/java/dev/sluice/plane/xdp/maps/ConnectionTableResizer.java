package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;

/**
 * Grows and shrinks the part of the main connection table that is in use. The table is allocated
 * for the plane's full capacity, but only an initial part of its sets (buckets of four entries) is
 * used, so that the entries stay in the CPU caches ({@code datapath/conn/conn_sets.h}).
 *
 * <p>After each sweep, the periodic scan of the table, {@link #tick} compares that part with the
 * number of entries. If the size no longer fits, it publishes a new size, and a BPF program, the
 * mover, moves the entries while packets keep flowing. Meanwhile, lookups try both the old and the
 * new location. The mover also brings back <em>spilled</em> entries, which had found both of their
 * regular sets full.
 *
 * <pre>
 *   settled -> moving    the part is more than half full, or less than an eighth full
 *   settled -> moving    an entry has spilled
 *   moving  -> settled   a sweep has found every entry in its proper set
 * </pre>
 *
 * <p>A packet that was being processed during the change may still write an entry to its old
 * location. Only a sweep that began a second after the last change can therefore end the move. Runs
 * on the sweep thread.
 */
public final class ConnectionTableResizer {
  /** The smallest part: 16,384 entries, which fit into a CPU's second-level cache. */
  private static final int MIN_SETS = 1 << 12;

  /**
   * Up to this many sets, the table is kept so sparse that most entries have a set to themselves.
   * Such a small table is in the CPUs' private caches, and a cache line that another CPU has is
   * slower to get than one that no CPU has.
   */
  private static final int SPARSE_SETS = 1 << 15;

  /**
   * The maximum number of entries that are moved after one sweep, so that it takes about 50 ms at
   * most.
   */
  private static final int MAX_MOVES_PER_SWEEP = 100_000;

  private final MemorySegment config;
  private final BpfProgram mover;
  private final int maxSets;

  /**
   * Whether a small table is kept sparse. That is off with full NAT, because the parallel table of
   * local ports would no longer fit into the caches.
   */
  private final boolean sparse;

  /**
   * The value of {@code config.sets_in_use} at the last {@link #poll}. The lower half is the number
   * of sets minus one. During a resize, the upper half is the former number minus one, and
   * otherwise 0.
   */
  private long setsInUse;

  /**
   * The value of {@code config.overflow} at the last {@link #poll}, which is 0 if no entry is
   * spilled.
   */
  private long spills;

  /** Whether {@link #setsInUse} was the same at the last two polls. */
  private boolean sizeStable;

  private boolean spillsStable;

  /** The batches of sets that have misplaced entries. One run of the mover handles one batch. */
  private final BitSet misplaced = new BitSet();

  public ConnectionTableResizer(PlaneMaps maps) {
    sparse = !maps.hasFullNat();
    config = maps.config;
    mover = maps.program("sluice_move");
    maxSets = (int) (maps.connections.byteSize() / Layout.ConnSet.SIZE);
  }

  /**
   * Returns the initial value of {@code config.sets_in_use} for a new plane whose table has this
   * many sets.
   */
  public static long initialSetMask(int sets) {
    return Math.min(sets, MIN_SETS) - 1L;
  }

  /**
   * Sets the initial size of the used part in a new plane, into which this many entries are going
   * to be copied.
   */
  public static void initialize(PlaneMaps maps, long entries) {
    int maxSets = (int) (maps.connections.byteSize() / Layout.ConnSet.SIZE);
    int setMask =
        targetSets((int) initialSetMask(maxSets) + 1, entries, maxSets, !maps.hasFullNat()) - 1;
    maps.config.set(JAVA_LONG, Layout.Config.SETS_IN_USE, setMask);
    // Each Bloom filter starts with one byte per set. ConnectionBloomFilter enlarges them later.
    maps.config.set(JAVA_INT, Layout.Config.FILTER_BYTES, setMask);
    maps.config.set(JAVA_INT, Layout.Config.FILTER_BYTES + 4L, setMask);
  }

  /** Returns the number of sets in use. */
  public int sets() {
    return setsOf(config.get(JAVA_LONG, Layout.Config.SETS_IN_USE));
  }

  private static int setsOf(long setsInUse) {
    return (int) setsInUse + 1;
  }

  /**
   * Returns how many sets should be in use for this many entries, starting from the current number
   * of sets.
   */
  public static int targetSets(int sets, long entries, int maxSets, boolean sparse) {
    int sparseSets = sparse ? SPARSE_SETS : 0;
    int target = sets;
    while (target < maxSets && entries > (target < sparseSets ? target / 4 : 2L * target)) {
      target *= 2;
    }
    while (target > MIN_SETS && entries < (target <= sparseSets ? target / 16 : target / 2)) {
      target /= 2;
    }
    return target;
  }

  /** Reads the current size and the spill counter. Called once per second, before the sweep. */
  public void poll() {
    long sets = SharedMemory.getLong(config, Layout.Config.SETS_IN_USE);
    long spilled = SharedMemory.getLong(config, Layout.Config.OVERFLOW);
    sizeStable = sets == setsInUse;
    spillsStable = sizeStable && spilled == spills;
    setsInUse = sets;
    spills = spilled;
    misplaced.clear();
  }

  /** Returns whether a resize is in progress, which needs further sweeps to finish. */
  public boolean isResizing() {
    return setsInUse >>> 32 != 0;
  }

  /**
   * Returns whether no resize is in progress and the used part has the right size for this many
   * entries.
   */
  public boolean fits(long entries) {
    return !isResizing()
        && targetSets(setsOf(setsInUse), entries, maxSets, sparse) == setsOf(setsInUse);
  }

  /**
   * Returns whether every entry is in its proper set: no resize is in progress, and no entry is
   * spilled.
   */
  public boolean isSettled() {
    return !isResizing() && spills == 0;
  }

  /** Notes that the sweep has found an entry in this set that belongs in another set. */
  public void misplaced(long set) {
    misplaced.set((int) (set / Layout.REHASH_SET_BATCH));
  }

  /**
   * Starts, continues or finishes a resize. Called after a sweep, with the number of entries that
   * it found.
   */
  public void tick(long entries) {
    int target = targetSets(setsOf(setsInUse), entries, maxSets, sparse);
    if (!isResizing() && target != setsOf(setsInUse)) {
      SharedMemory.putLong(config, Layout.Config.SETS_IN_USE, setsInUse << 32 | (target - 1));
      misplaced.set(0, setsOf(setsInUse) / Layout.REHASH_SET_BATCH);
      var _ = moveMisplaced();
      return;
    }
    MoveResult moved = moveMisplaced();
    if (moved.complete && sizeStable && moved.former == 0 && isResizing()) {
      SharedMemory.putLong(config, Layout.Config.SETS_IN_USE, setsInUse & 0xffff_ffffL);
    }
    if (moved.complete && spillsStable && moved.spilled == 0 && spills != 0) {
      // The reset fails if another entry has spilled meanwhile. A later sweep then does it.
      boolean _ = SharedMemory.compareAndSetLong(config, Layout.Config.OVERFLOW, spills, 0);
    }
  }

  /**
   * How many entries the mover found in overflow sets and in their former sets, and whether it has
   * processed all batches.
   */
  private record MoveResult(int spilled, int former, boolean complete) {}

  private MoveResult moveMisplaced() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment input = arena.allocate(Layout.RehashProgress.SIZE, 8);
      MemorySegment output = arena.allocate(Layout.RehashProgress.SIZE, 8);
      int spilled = 0;
      int former = 0;
      int batch = misplaced.nextSetBit(0);
      for (; batch >= 0 && former < MAX_MOVES_PER_SWEEP; batch = misplaced.nextSetBit(batch + 1)) {
        input.set(JAVA_INT, Layout.RehashProgress.NEXT_SET, batch * Layout.REHASH_SET_BATCH);
        // One test run per batch, because the kernel waits two RCU grace periods for a run with
        // repetitions.
        var _ = mover.testRun(input, output, MemorySegment.NULL, 1);
        spilled += output.get(JAVA_INT, Layout.RehashProgress.OVERFLOW_COUNT);
        former += output.get(JAVA_INT, Layout.RehashProgress.OLD_COUNT);
      }
      return new MoveResult(spilled, former, batch < 0);
    }
  }
}
