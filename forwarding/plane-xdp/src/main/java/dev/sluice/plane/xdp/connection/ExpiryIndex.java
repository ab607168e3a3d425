package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.connection.ConnectionTable.Times;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Expires and counts the main table's entries without sweeps: a set is read only when a peer's
 * entry was written to it, or its first deadline has come. That holds as long as nothing else
 * writes or moves entries, and no timeout changes.
 */
public final class ExpiryIndex implements AutoCloseable {
  /** How often an entry outside its two sets is read: an update may move it there unnoticed. */
  private static final int SPILL_SECONDS = 16;

  private static final int BLOCK_SETS = 16;
  private static final int AT_ONCE = 64;
  private static final int SERVER_AND_STATE = (1 << Layout.GENERATION_SHIFT) - 1;
  private static final int NO_DEADLINE = 0;

  /** In jiffies, which wrap around. */
  private static final int LONGEST_WAIT = 1 << 30;

  private final Arena arena = Arena.ofShared();
  private final ConnectionTable main;
  private final ConnectionFilter filter;
  private final MemorySegment table;
  private final AddressBytes.Secrets secrets;
  private final int sets;
  private final int lastSetInUse;
  private final ConnectedClients clients;

  /** By way: the generation, server and state that it is counted with. */
  private final MemorySegment counted;

  /** By set: when its first entry expires. */
  private final MemorySegment deadlines;

  /** By block: no set's deadline is earlier. */
  private final int[] blockDeadlines;

  private long entries;
  private long readBytes;

  @SuppressWarnings("UnusedVariable") // keeps the compiler from dropping the reads
  private int prefetched;

  /** Reads the table once. */
  public ExpiryIndex(PlaneMaps maps, ConnectionTable main, ConnectionFilter filter, Times times) {
    this.main = main;
    this.filter = filter;
    table = maps.connections;
    lastSetInUse = (int) SharedMemory.getLong(maps.config, Layout.Config.SETS_IN_USE);
    secrets = AddressBytes.Secrets.of(maps.config);
    sets = (int) (table.byteSize() / Layout.ConnSet.SIZE);
    clients = new ConnectedClients(arena, sets * Layout.WAYS);
    counted = arena.allocate(JAVA_INT, (long) sets * Layout.WAYS);
    deadlines = arena.allocate(JAVA_INT, sets);
    blockDeadlines = new int[Math.ceilDiv(sets, BLOCK_SETS)];
    main.counts().beginSweep();
    for (int set = (int) (main.bytesInUse() / Layout.ConnSet.SIZE) - 1; set >= 0; set--) {
      index(set, times);
    }
  }

  /** Entries with these keys were written, and older ones may have been deleted for them. */
  public void written(long[] keys, Times times) {
    int[] near = new int[2 * AT_ONCE];
    for (int from = 0; from < keys.length; from += AT_ONCE) {
      int count = Math.min(AT_ONCE, keys.length - from);
      for (int i = 0; i < count; i++) {
        long hash = filter.hash(keys[from + i]);
        near[2 * i] = setOf(hash, 0);
        near[2 * i + 1] = setOf(hash, 1);
      }
      prefetch(near, 2 * count);
      for (int i = 0; i < count; i++) {
        long key = keys[from + i];
        indexChanges(near[2 * i], times);
        indexChanges(near[2 * i + 1], times);
        if (!contains(near[2 * i], key) && !contains(near[2 * i + 1], key)) {
          indexSpilled(key, times);
        }
      }
    }
  }

  /** Reads in a row wait for memory together. */
  private void prefetch(int[] numbers, int count) {
    int sum = 0;
    for (int i = 0; i < count; i++) {
      long set = numbers[i];
      sum += table.get(JAVA_INT, set * Layout.ConnSet.SIZE);
      sum += counted.getAtIndex(JAVA_INT, set * Layout.WAYS) + deadlines.getAtIndex(JAVA_INT, set);
    }
    prefetched = sum;
  }

  private void indexSpilled(long key, Times times) {
    long hash = filter.hash(key);
    for (int place = Layout.CHOICE_OVERFLOW; place < Layout.CHOICE_BEFORE_RESIZE; place++) {
      int set = setOf(hash, place);
      indexChanges(set, times);
      if (contains(set, key)) {
        return;
      }
    }
  }

  /** Each write gives a way a new generation. The set's deadline may stay too early. */
  private void indexChanges(int set, Times times) {
    for (int way = set * Layout.WAYS; way < (set + 1) * Layout.WAYS; way++) {
      if (field(way, Layout.Conn.META) != counted.getAtIndex(JAVA_INT, way)) {
        schedule(set, earlier(deadlines.getAtIndex(JAVA_INT, set), indexWay(way, times)));
      }
    }
    readBytes += Layout.ConnSet.SIZE;
  }

  /** As {@code conn_set_index} in {@code datapath/conn/conn_sets.h}. */
  private int setOf(long hash, int place) {
    if (place < Layout.CHOICE_OVERFLOW) {
      long part = (place == 0 ? hash : ConnectionFilter.mixed(hash)) >>> Layout.SET_SHIFT;
      return (int) part & lastSetInUse;
    }
    long mixed = ConnectionFilter.mixed(ConnectionFilter.mixed(hash + place));
    return ((int) (mixed >>> Layout.SET_SHIFT) & (sets - 1)) | (place & 1) * (sets / 2);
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
   * Deletes what has expired; returns how many bytes of the table were read since the last call.
   */
  public long expire(Times times) {
    int[] due = new int[AT_ONCE + BLOCK_SETS];
    int count = 0;
    for (int block = 0; block < blockDeadlines.length; block++) {
      if (isDue(blockDeadlines[block], times)) {
        count = takeDue(block, due, count, times);
      }
      if (count >= AT_ONCE) {
        expireSets(due, count, times);
        count = 0;
      }
    }
    expireSets(due, count, times);
    main.entries(entries);
    long bytes = readBytes;
    readBytes = 0;
    return bytes;
  }

  /** Appends a block's due sets to a list of this length, and returns the new length. */
  private int takeDue(int block, int[] due, int length, Times times) {
    int count = length;
    int first = NO_DEADLINE;
    for (int set = block * BLOCK_SETS; set < Math.min(sets, (block + 1) * BLOCK_SETS); set++) {
      int deadline = deadlines.getAtIndex(JAVA_INT, set);
      if (isDue(deadline, times)) {
        due[count++] = set;
      } else {
        first = earlier(first, deadline);
      }
    }
    blockDeadlines[block] = first;
    return count;
  }

  private void expireSets(int[] due, int count, Times times) {
    prefetch(due, count);
    for (int i = 0; i < count; i++) {
      for (int way = due[i] * Layout.WAYS; way < (due[i] + 1) * Layout.WAYS; way++) {
        expireWay(way, times);
      }
      index(due[i], times);
    }
  }

  private void expireWay(int way, Times times) {
    long key = key(way);
    if (key <= 0) {
      return;
    }
    long at = (long) way * Layout.Conn.SIZE;
    int seen = field(way, Layout.Conn.LAST_SEEN);
    ConnectionState state = ConnectionTable.stateOf(field(way, Layout.Conn.META));
    int timeout = main.timeout(key, state.number(), times.timeouts());
    if (times.now() - seen <= timeout) {
      return;
    }
    if (state.template() && clients.mayContain(main.clientOfTemplate(key))) {
      // Its time stays in the past, or the master's next version would count as the older one.
      main.prolong(at, seen, times.now() - timeout + Math.min(60 * times.second(), timeout / 2));
    } else {
      boolean _ = main.deleteUnlessRenewed(at, key, seen);
    }
  }

  /** Brings a set's counts and deadline up to date. */
  private void index(int set, Times times) {
    int first = NO_DEADLINE;
    for (int way = set * Layout.WAYS; way < (set + 1) * Layout.WAYS; way++) {
      first = earlier(first, indexWay(way, times));
    }
    schedule(set, first);
    readBytes += Layout.ConnSet.SIZE;
  }

  private void schedule(int set, int deadline) {
    deadlines.setAtIndex(JAVA_INT, set, deadline);
    blockDeadlines[set / BLOCK_SETS] = earlier(blockDeadlines[set / BLOCK_SETS], deadline);
  }

  /** Returns the way's deadline. */
  private int indexWay(int way, Times times) {
    int meta = field(way, Layout.Conn.META); // first, so that a write in between is noticed later
    long key = key(way);
    if (key < 0) {
      return deadline(0, times); // it is being written
    }
    if (key == 0) {
      count(way, meta & ~SERVER_AND_STATE);
      clients.set(way, 0);
      return NO_DEADLINE;
    }
    ConnectionState state = ConnectionTable.stateOf(meta);
    count(way, meta);
    clients.set(
        way,
        main.isPersistent(key) && !state.template()
            ? main.clientOfConnection((long) way * Layout.Conn.SIZE, key, secrets)
            : 0);
    int age = times.now() - field(way, Layout.Conn.LAST_SEEN);
    long left = main.timeout(key, state.number(), times.timeouts()) + 1L - age;
    long recheck = (long) SPILL_SECONDS * times.second();
    return deadline(left > recheck && isSpilled(key, way / Layout.WAYS) ? recheck : left, times);
  }

  private boolean isSpilled(long key, int set) {
    long hash = filter.hash(key);
    return set != setOf(hash, 0) && set != setOf(hash, 1);
  }

  private void count(int way, int meta) {
    int before = counted.getAtIndex(JAVA_INT, way);
    if (meta != before) {
      counted.setAtIndex(JAVA_INT, way, meta);
      add(before, -1);
      add(meta, 1);
    }
  }

  private void add(int meta, int count) {
    if ((meta & SERVER_AND_STATE) != 0) {
      entries += count;
      main.counts().add(meta & Layout.REAL_MASK, ConnectionTable.stateOf(meta), count);
    }
  }

  private long key(int way) {
    return SharedMemory.getLong(table, (long) way * Layout.Conn.SIZE + Layout.Conn.KEY);
  }

  private int field(int way, int offset) {
    return SharedMemory.getInt(table, (long) way * Layout.Conn.SIZE + offset);
  }

  private static int deadline(long jiffies, Times times) {
    int at = times.now() + Math.clamp(jiffies, 0, LONGEST_WAIT);
    return at == NO_DEADLINE ? at - 1 : at;
  }

  private static boolean isDue(int deadline, Times times) {
    return deadline != NO_DEADLINE && times.now() - deadline >= 0;
  }

  private static int earlier(int one, int other) {
    return one == NO_DEADLINE || (other != NO_DEADLINE && other - one < 0) ? other : one;
  }

  @Override
  public void close() {
    arena.close();
  }
}
