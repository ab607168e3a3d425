package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.connection.ConnectionTable.SweepTimes;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Expires and counts the entries of the main connection table without scanning the whole table each
 * second. A backup director uses the index instead of sweeps while it forwards nothing, and only
 * connection sync writes to its table.
 *
 * <p>The table consists of sets, each with four slots called ways. The index stores the earliest
 * expiry time of each set, and of each block of 16 sets. It reads a set only when that deadline has
 * come ({@link #expire}), or when a peer's entry was written to the set ({@link
 * #onEntriesWritten}). The index stays valid only as long as nothing else writes or moves entries
 * and no timeout changes; otherwise its owner must close it.
 *
 * <p>Times are in jiffies (kernel clock ticks). Used only on the sweep thread.
 */
public final class ExpiryIndex implements AutoCloseable {
  /**
   * The interval at which a spilled entry, one outside its two primary sets, is read again. An
   * update may move such an entry into a primary set without the index noticing that its old way is
   * free.
   */
  private static final int SPILL_RECHECK_SECONDS = 16;

  private static final int SETS_PER_BLOCK = 16;
  private static final int BATCH_SIZE = 64;
  private static final int SERVER_AND_STATE_MASK = (1 << Layout.GENERATION_SHIFT) - 1;
  private static final int NO_DEADLINE = 0;

  /**
   * The maximum distance of a deadline from now. Jiffies wrap around, so more distant times could
   * not be compared.
   */
  private static final int MAX_DELAY_JIFFIES = 1 << 30;

  private final Arena arena = Arena.ofShared();
  private final ConnectionTable mainTable;
  private final ConnectionBloomFilter filter;
  private final MemorySegment table;
  private final AddressBytes.Secrets secrets;
  private final int setCount;
  private final int setMask;
  private final ConnectedClientBloomFilter connectedClients;

  /**
   * For each way, the meta word (generation, server and state) with which it is included in the
   * servers' counts.
   */
  private final MemorySegment countedMeta;

  /** For each set, the time at which its first entry expires. */
  private final MemorySegment deadlines;

  /** For each block of sets, a time that is no later than the deadline of any of its sets. */
  private final int[] blockDeadlines;

  private long entries;
  private long readBytes;

  @SuppressWarnings("UnusedVariable") // keeps the compiler from dropping the reads
  private int prefetched;

  /** Builds the index by reading the table once. */
  public ExpiryIndex(
      PlaneMaps maps, ConnectionTable mainTable, ConnectionBloomFilter filter, SweepTimes times) {
    this.mainTable = mainTable;
    this.filter = filter;
    table = maps.connections;
    setMask = (int) SharedMemory.getLong(maps.config, Layout.Config.SETS_IN_USE);
    secrets = AddressBytes.Secrets.of(maps.config);
    setCount = (int) (table.byteSize() / Layout.ConnSet.SIZE);
    connectedClients = new ConnectedClientBloomFilter(arena, setCount * Layout.WAYS);
    countedMeta = arena.allocate(JAVA_INT, (long) setCount * Layout.WAYS);
    deadlines = arena.allocate(JAVA_INT, setCount);
    blockDeadlines = new int[Math.ceilDiv(setCount, SETS_PER_BLOCK)];
    mainTable.counts().beginSweep();
    for (int set = (int) (mainTable.bytesInUse() / Layout.ConnSet.SIZE) - 1; set >= 0; set--) {
      indexSet(set, times);
    }
  }

  /**
   * Updates the index after a peer's entries with these keys were written. The writes may also have
   * evicted older entries.
   */
  public void onEntriesWritten(long[] keys, SweepTimes times) {
    int[] primarySets = new int[2 * BATCH_SIZE];
    for (int from = 0; from < keys.length; from += BATCH_SIZE) {
      int count = Math.min(BATCH_SIZE, keys.length - from);
      for (int i = 0; i < count; i++) {
        long hash = filter.hash(keys[from + i]);
        primarySets[2 * i] = setOf(hash, 0, setMask, setCount);
        primarySets[2 * i + 1] = setOf(hash, 1, setMask, setCount);
      }
      prefetch(primarySets, 2 * count);
      for (int i = 0; i < count; i++) {
        long key = keys[from + i];
        indexChanges(primarySets[2 * i], times);
        indexChanges(primarySets[2 * i + 1], times);
        if (!contains(primarySets[2 * i], key) && !contains(primarySets[2 * i + 1], key)) {
          indexSpilled(key, times);
        }
      }
    }
  }

  /**
   * Loads the cache lines of these sets. The reads are independent of each other, so their cache
   * misses overlap.
   */
  private void prefetch(int[] setIndexes, int count) {
    int sum = 0;
    for (int i = 0; i < count; i++) {
      long set = setIndexes[i];
      sum += table.get(JAVA_INT, set * Layout.ConnSet.SIZE);
      sum +=
          countedMeta.getAtIndex(JAVA_INT, set * Layout.WAYS) + deadlines.getAtIndex(JAVA_INT, set);
    }
    prefetched = sum;
  }

  private void indexSpilled(long key, SweepTimes times) {
    long hash = filter.hash(key);
    for (int candidate = Layout.CHOICE_OVERFLOW;
        candidate < Layout.CHOICE_BEFORE_RESIZE;
        candidate++) {
      int set = setOf(hash, candidate, setMask, setCount);
      indexChanges(set, times);
      if (contains(set, key)) {
        return;
      }
    }
  }

  /**
   * Indexes the ways of a set that have changed, which shows in the new generation that each write
   * gives a way. The set's deadline is never postponed here, so it may stay too early.
   */
  private void indexChanges(int set, SweepTimes times) {
    for (int way = set * Layout.WAYS; way < (set + 1) * Layout.WAYS; way++) {
      if (readField(way, Layout.Conn.META) != countedMeta.getAtIndex(JAVA_INT, way)) {
        schedule(set, earlier(deadlines.getAtIndex(JAVA_INT, set), indexWay(way, times)));
      }
    }
    readBytes += Layout.ConnSet.SIZE;
  }

  /**
   * Returns the index of a candidate set for a flow hash, like {@code conn_set_index} in {@code
   * datapath/conn/conn_sets.h}. Candidates 0 and 1 are the primary sets, and the others are
   * overflow sets.
   */
  static int setOf(long hash, int candidate, int setMask, int setCount) {
    if (candidate < Layout.CHOICE_OVERFLOW) {
      long part = (candidate == 0 ? hash : ConnectionBloomFilter.mix(hash)) >>> Layout.SET_SHIFT;
      return (int) part & setMask;
    }
    long mixed = ConnectionBloomFilter.mix(ConnectionBloomFilter.mix(hash + candidate));
    return ((int) (mixed >>> Layout.SET_SHIFT) & (setCount - 1)) | (candidate & 1) * (setCount / 2);
  }

  private boolean contains(int set, long key) {
    for (int way = set * Layout.WAYS; way < (set + 1) * Layout.WAYS; way++) {
      if (key(way) == key) {
        return true;
      }
    }
    return false;
  }

  /**
   * Deletes the expired entries, and returns how many bytes of the table have been read since the
   * last call.
   */
  public long expire(SweepTimes times) {
    int[] expiredSets = new int[BATCH_SIZE + SETS_PER_BLOCK];
    int count = 0;
    for (int block = 0; block < blockDeadlines.length; block++) {
      if (isDue(blockDeadlines[block], times)) {
        count = collectExpiredSets(block, expiredSets, count, times);
      }
      if (count >= BATCH_SIZE) {
        expireSets(expiredSets, count, times);
        count = 0;
      }
    }
    expireSets(expiredSets, count, times);
    mainTable.entries(entries);
    long bytes = readBytes;
    readBytes = 0;
    return bytes;
  }

  /**
   * Appends the sets of a block whose deadline has come to an array that has {@code length}
   * elements so far. Returns the new length.
   */
  private int collectExpiredSets(int block, int[] expiredSets, int length, SweepTimes times) {
    int count = length;
    int earliest = NO_DEADLINE;
    for (int set = block * SETS_PER_BLOCK;
        set < Math.min(setCount, (block + 1) * SETS_PER_BLOCK);
        set++) {
      int deadline = deadlines.getAtIndex(JAVA_INT, set);
      if (isDue(deadline, times)) {
        expiredSets[count++] = set;
      } else {
        earliest = earlier(earliest, deadline);
      }
    }
    blockDeadlines[block] = earliest;
    return count;
  }

  private void expireSets(int[] expiredSets, int count, SweepTimes times) {
    prefetch(expiredSets, count);
    for (int i = 0; i < count; i++) {
      for (int way = expiredSets[i] * Layout.WAYS;
          way < (expiredSets[i] + 1) * Layout.WAYS;
          way++) {
        expireWay(way, times);
      }
      indexSet(expiredSets[i], times);
    }
  }

  private void expireWay(int way, SweepTimes times) {
    long key = key(way);
    if (key <= 0) {
      return;
    }
    long offset = (long) way * Layout.Conn.SIZE;
    int lastSeen = readField(way, Layout.Conn.LAST_SEEN);
    ConnectionState state = ConnectionTable.stateOf(readField(way, Layout.Conn.META));
    int timeout = mainTable.timeout(key, state.number(), times.timeouts());
    if (times.now() - lastSeen <= timeout) {
      return;
    }
    if (state.isTemplate() && connectedClients.mayContain(mainTable.clientOfTemplate(key))) {
      // The template's time must stay in the past. Otherwise the master's next update of the
      // template would be taken for the older version.
      mainTable.extendLifetime(
          offset,
          lastSeen,
          times.now() - timeout + Math.min(60 * times.jiffiesPerSecond(), timeout / 2));
    } else {
      boolean _ = mainTable.deleteUnlessRenewed(offset, key, lastSeen);
    }
  }

  /** Recomputes the counts and the deadline of a set. */
  private void indexSet(int set, SweepTimes times) {
    int earliest = NO_DEADLINE;
    for (int way = set * Layout.WAYS; way < (set + 1) * Layout.WAYS; way++) {
      earliest = earlier(earliest, indexWay(way, times));
    }
    schedule(set, earliest);
    readBytes += Layout.ConnSet.SIZE;
  }

  private void schedule(int set, int deadline) {
    deadlines.setAtIndex(JAVA_INT, set, deadline);
    blockDeadlines[set / SETS_PER_BLOCK] = earlier(blockDeadlines[set / SETS_PER_BLOCK], deadline);
  }

  /** Updates the counts for one way, and returns the time at which the way must be read again. */
  private int indexWay(int way, SweepTimes times) {
    // Read the meta word first, so that a write between the two reads is noticed at the next visit.
    int meta = readField(way, Layout.Conn.META);
    long key = key(way);
    if (key < 0) {
      return deadline(0, times); // locked: the entry is being written
    }
    if (key == 0) {
      updateCounts(way, meta & ~SERVER_AND_STATE_MASK);
      connectedClients.set(way, 0);
      return NO_DEADLINE;
    }
    ConnectionState state = ConnectionTable.stateOf(meta);
    updateCounts(way, meta);
    connectedClients.set(
        way,
        mainTable.isPersistent(key) && !state.isTemplate()
            ? mainTable.clientOfConnection((long) way * Layout.Conn.SIZE, key, secrets)
            : 0);
    int age = times.now() - readField(way, Layout.Conn.LAST_SEEN);
    long remainingJiffies = mainTable.timeout(key, state.number(), times.timeouts()) + 1L - age;
    long recheck = (long) SPILL_RECHECK_SECONDS * times.jiffiesPerSecond();
    return deadline(
        remainingJiffies > recheck && isSpilled(key, way / Layout.WAYS)
            ? recheck
            : remainingJiffies,
        times);
  }

  private boolean isSpilled(long key, int set) {
    long hash = filter.hash(key);
    return set != setOf(hash, 0, setMask, setCount) && set != setOf(hash, 1, setMask, setCount);
  }

  private void updateCounts(int way, int meta) {
    int previousMeta = countedMeta.getAtIndex(JAVA_INT, way);
    if (meta != previousMeta) {
      countedMeta.setAtIndex(JAVA_INT, way, meta);
      addToCounts(previousMeta, -1);
      addToCounts(meta, 1);
    }
  }

  private void addToCounts(int meta, int delta) {
    if ((meta & SERVER_AND_STATE_MASK) != 0) {
      entries += delta;
      mainTable.counts().add(meta & Layout.REAL_MASK, ConnectionTable.stateOf(meta), delta);
    }
  }

  private long key(int way) {
    return SharedMemory.getLong(table, (long) way * Layout.Conn.SIZE + Layout.Conn.KEY);
  }

  private int readField(int way, int offset) {
    return SharedMemory.getInt(table, (long) way * Layout.Conn.SIZE + offset);
  }

  /**
   * Returns the time that lies this many jiffies ahead. The result is never 0, which stands for "no
   * deadline".
   */
  private static int deadline(long jiffies, SweepTimes times) {
    int time = times.now() + Math.clamp(jiffies, 0, MAX_DELAY_JIFFIES);
    return time == NO_DEADLINE ? time - 1 : time;
  }

  private static boolean isDue(int deadline, SweepTimes times) {
    return deadline != NO_DEADLINE && times.now() - deadline >= 0;
  }

  private static int earlier(int a, int b) {
    return a == NO_DEADLINE || (b != NO_DEADLINE && b - a < 0) ? b : a;
  }

  @Override
  public void close() {
    arena.close();
  }
}
