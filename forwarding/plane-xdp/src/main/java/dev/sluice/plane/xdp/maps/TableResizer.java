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
 * Resizes the part of the main connection table that is in use; {@code datapath/conn/conn_sets.h}
 * says why there is one. Each sweep compares it with the number of entries. When it no longer fits,
 * a BPF program moves the entries while packets go on.
 *
 * <pre>
 *   at rest     -> moving    more than half full, or less than an eighth
 *   at rest     -> moving    an entry found no room in it
 *   moving      -> at rest   a sweep found every entry in its place
 * </pre>
 *
 * A packet that was being processed during the change may write an entry to its old place. So only
 * a sweep that began a second after the last change counts.
 */
public final class TableResizer {
  /** 16,384 entries, which fit into a processor's second-level cache. */
  private static final int LEAST_SETS = 1 << 12;

  /**
   * Up to so many sets, most entries have a set to themselves. Such a table lies in the processors'
   * own caches, and a cache line that another processor has is slower to get than one that nobody
   * has.
   */
  private static final int SPARSE_SETS = 1 << 15;

  /** Entries moved by one sweep, so that it takes some 50 ms at most. */
  private static final int MOVES_AT_ONCE = 100_000;

  private final MemorySegment config;
  private final BpfProgram mover;
  private final int most;

  /** Not with full NAT, whose ports beside the entries would no longer fit into the caches. */
  private final boolean sparse;

  /** The programs' settings as the last {@link #poll} has read them. */
  private long setsInUse;

  private long spills;

  /** Whether they were the same at the poll before. */
  private boolean steady;

  private boolean spillsSteady;

  /** The runs of the mover that have something to do. */
  private final BitSet misplaced = new BitSet();

  public TableResizer(PlaneMaps maps) {
    sparse = !maps.hasFullNat();
    config = maps.config;
    mover = maps.program("sluice_move");
    most = (int) (maps.connections.byteSize() / Layout.ConnSet.SIZE);
  }

  /** The value for a new plane whose table has so many sets. */
  public static long first(int sets) {
    return Math.min(sets, LEAST_SETS) - 1L;
  }

  /** Sets up a new plane that so many entries are migrated to. */
  public static void begin(PlaneMaps maps, long entries) {
    int most = (int) (maps.connections.byteSize() / Layout.ConnSet.SIZE);
    int last = fitting((int) first(most) + 1, entries, most, !maps.hasFullNat()) - 1;
    maps.config.set(JAVA_LONG, Layout.Config.SETS_IN_USE, last);
    // A byte of each filter for a set: ConnectionFilter makes them larger.
    maps.config.set(JAVA_INT, Layout.Config.FILTER_BYTES, last);
    maps.config.set(JAVA_INT, Layout.Config.FILTER_BYTES + 4L, last);
  }

  /** Sets in use. */
  public int sets() {
    return setsOf(config.get(JAVA_LONG, Layout.Config.SETS_IN_USE));
  }

  private static int setsOf(long setsInUse) {
    return (int) setsInUse + 1;
  }

  /** How many sets should be in use for so many entries. */
  public static int fitting(int sets, long entries, int most, boolean sparse) {
    int sparseSets = sparse ? SPARSE_SETS : 0;
    int fitting = sets;
    while (fitting < most && entries > (fitting < sparseSets ? fitting / 4 : 2L * fitting)) {
      fitting *= 2;
    }
    while (fitting > LEAST_SETS && entries < (fitting <= sparseSets ? fitting / 16 : fitting / 2)) {
      fitting /= 2;
    }
    return fitting;
  }

  /** Once a second, before any sweep. */
  public void poll() {
    long sets = SharedMemory.getLong(config, Layout.Config.SETS_IN_USE);
    long spilled = SharedMemory.getLong(config, Layout.Config.OVERFLOW);
    steady = sets == setsInUse;
    spillsSteady = steady && spilled == spills;
    setsInUse = sets;
    spills = spilled;
    misplaced.clear();
  }

  /** Whether a resize waits for sweeps. */
  public boolean isMoving() {
    return setsInUse >>> 32 != 0;
  }

  /** Whether the part in use is the right one for so many entries. */
  public boolean fits(long entries) {
    return !isMoving() && fitting(setsOf(setsInUse), entries, most, sparse) == setsOf(setsInUse);
  }

  /** Whether every entry lies in its place. */
  public boolean isAtRest() {
    return !isMoving() && spills == 0;
  }

  /** The sweep has found an entry in this set that belongs into another. */
  public void misplaced(long set) {
    misplaced.set((int) (set / Layout.REHASH_SET_BATCH));
  }

  /** After a sweep that found so many entries. */
  public void tick(long entries) {
    int fitting = fitting(setsOf(setsInUse), entries, most, sparse);
    if (!isMoving() && fitting != setsOf(setsInUse)) {
      SharedMemory.putLong(config, Layout.Config.SETS_IN_USE, setsInUse << 32 | (fitting - 1));
      misplaced.set(0, setsOf(setsInUse) / Layout.REHASH_SET_BATCH);
      var _ = move();
      return;
    }
    Moved moved = move();
    if (moved.all && steady && moved.former == 0 && isMoving()) {
      SharedMemory.putLong(config, Layout.Config.SETS_IN_USE, setsInUse & 0xffff_ffffL);
    }
    if (moved.all && spillsSteady && moved.spilled == 0 && spills != 0) {
      // Fails when there is one more: then a later sweep does it.
      boolean _ = SharedMemory.swapLong(config, Layout.Config.OVERFLOW, spills, 0);
    }
  }

  /** Entries by where the mover found them, and whether it came to the end. */
  private record Moved(int spilled, int former, boolean all) {}

  private Moved move() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment in = arena.allocate(Layout.RehashProgress.SIZE, 8);
      MemorySegment out = arena.allocate(Layout.RehashProgress.SIZE, 8);
      int spilled = 0;
      int former = 0;
      int run = misplaced.nextSetBit(0);
      for (; run >= 0 && former < MOVES_AT_ONCE; run = misplaced.nextSetBit(run + 1)) {
        in.set(JAVA_INT, Layout.RehashProgress.NEXT_SET, run * Layout.REHASH_SET_BATCH);
        // For a repeated test run the kernel would wait two RCU grace periods.
        var _ = mover.testRun(in, out, MemorySegment.NULL, 1);
        spilled += out.get(JAVA_INT, Layout.RehashProgress.OVERFLOW_COUNT);
        former += out.get(JAVA_INT, Layout.RehashProgress.OLD_COUNT);
      }
      return new Moved(spilled, former, run < 0);
    }
  }
}
