package dev.sluice.plane.xdp.transfer;

import static dev.sluice.plane.xdp.maps.ChangeFlags.QUIET_SECONDS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.ChangeFlags;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Finds the entries of the main connection table that other directors have to know, among the ways
 * that the programs have flagged. Each way has a mark in a second table: what was reported last,
 * and at which look.
 *
 * <p>An entry is reported when it is new, when its server or its state is another one, and when it
 * has had packets since a report that is an eighth of its timeout old, so that it does not expire
 * elsewhere before it does here. The programs flag only the first packet after a silence, so an
 * entry is revisited until it is silent again. A new one may be withheld: its mark has no look
 * then.
 */
final class ConnectionChanges {
  /** In a mark's look: the entry is another director's, who reports it. */
  private static final int TAKEN = 1 << 31;

  /**
   * In a mark's lower half: the state and the generation, which changes with the server. The rest
   * of that half is a hash of the key.
   */
  private static final int VERSION_BITS = -1 >>> Layout.STATE_SHIFT;

  /** Well within the time for which {@link #times} remembers a look. */
  private static final int LONGEST_REFRESH_SECONDS = 600;

  /**
   * The part of its timeout, or of a crowded table's turnover, after which an entry is reported
   * again.
   */
  private static final int REFRESHES = 8;

  private static final int TIMES = 1 << 16;
  private static final int RECENT = 1 << 18;

  /** How many of the latest handshakes on reused entries are remembered; a power of two. */
  private static final int MAX_REOPENED = 1024;

  private static final int LOOKS = 1 << 8;
  private static final int AT_ONCE = 1 << 10;

  private final Arena arena = Arena.ofShared();
  private final MemorySegment table;
  private final MemorySegment config;
  private final ChangeFlags flags;
  private final Rules rules;
  private final int second;
  private final int capacity;
  private final Revisits revisits;
  private final BitSet withheld = new BitSet();

  /** Ways that a round could not send yet. */
  private final BitSet postponed = new BitSet();

  /**
   * A mark for each way: the look in the upper half, the reported entry in the lower one. 0: none.
   */
  private final SparseLongs marks;

  private int marked;
  private int look;
  private int now;

  /** Whether each change is in a mark or in a flag: not at first, nor after a look that failed. */
  private boolean complete;

  /** How many new entries were reported; it wraps around. */
  private int opened;

  /**
   * Whether the table may evict soon. The peers' do, too, and must not take a busy entry for an
   * idle one.
   */
  private boolean crowded;

  /** The sets in use when {@link #mayHaveMoved} was asked last. */
  private long askedWith = -1;

  private boolean moving;

  /** Whether the programs send records, so that peers have a half-open entry of each connection. */
  private boolean recorded;

  /** Of the last looks: {@link #opened} in the upper half, the jiffies in the lower one. */
  private final SparseLongs times = new SparseLongs(TIMES, arena);

  /** The ways that changed last, and where those of each look begin. */
  private final SparseLongs recent = new SparseLongs(RECENT, arena);

  /** A ring of the ways in which a scan has found a handshake. */
  private final int[] reopened = new int[MAX_REOPENED];

  private long reopenedCount;

  private final long[] begins = new long[LOOKS];
  private long changes;

  private final boolean[] reported = new boolean[Layout.STATE_MASK + 1];
  private final boolean[] over = new boolean[Layout.STATE_MASK + 1];

  /** What follows from the services. */
  interface Rules {
    /** How long an entry lives after its last packet, in jiffies. */
    int timeout(long key, int state);

    /** Whether other directors can do without an entry. */
    boolean isNeedless(long way, long key, int meta);

    /** Whether another director serves the entry's service. */
    boolean isElsewhere(long key);
  }

  ConnectionChanges(PlaneMaps maps, int jiffiesPerSecond, Rules rules) {
    this.table = maps.connections;
    this.config = maps.config;
    this.flags = maps.changes;
    this.rules = rules;
    second = jiffiesPerSecond;
    capacity = (int) (table.byteSize() / Layout.Conn.SIZE);
    marks = new SparseLongs(capacity, arena);
    revisits = new Revisits(QUIET_SECONDS * second);
    flags.stop();
    for (ConnectionState state : ConnectionState.values()) {
      reported[state.number()] = isReported(state);
      over[state.number()] = isOver(state);
    }
  }

  /** A datagram and its answer are no flow yet, and most never become one. */
  private static boolean isReported(ConnectionState state) {
    return switch (state) {
      case NONE, LISTEN, UDP_NEW, SCTP_NONE -> false;
      default -> !state.begins() || state.refused();
    };
  }

  /** A connection that was never reported needs no report of its end, unless it was recorded. */
  private static boolean isOver(ConnectionState state) {
    return switch (state) {
      case TIME_WAIT, CLOSE, LAST_ACK, SCTP_CLOSED, SCTP_REJECTED -> true;
      default -> false;
    };
  }

  static boolean isHandshake(ConnectionState state) {
    return state == ConnectionState.SYN_RECV || state == ConnectionState.SYNACK;
  }

  /**
   * The ways that have lately held a handshake. A handshake is in the main table only if its SYN
   * has met the entry of the client's previous connection. Finding those would otherwise take a
   * walk through the whole table.
   */
  int[] reopenedWays() {
    return Arrays.stream(reopened, 0, (int) Math.min(reopenedCount, MAX_REOPENED))
        .distinct()
        .toArray();
  }

  private static boolean isClosingTcp(ConnectionState state) {
    return switch (state) {
      case FIN_WAIT, CLOSE_WAIT, LAST_ACK, TIME_WAIT, CLOSE -> true;
      default -> false;
    };
  }

  /** The lower half of a mark for an entry with this key and meta. */
  private static int said(long key, int meta) {
    long mixed = (key ^ key >>> 29) * 0x9e3779b97f4a7c15L;
    return ((int) (mixed >>> 32) & ~VERSION_BITS) | meta >>> Layout.STATE_SHIFT;
  }

  /** Whether peers get entries in this state. */
  boolean reports(ConnectionState state) {
    return reported[state.number()];
  }

  /** Has the next look report the entry as a new one. */
  void again(long way) {
    marks.set((int) way, 0);
    flags.note(way);
  }

  /** Has the next look report the entry once more, even if its connection has ended. */
  void postpone(long way) {
    postponed.set((int) way);
  }

  /** Has the next look scan the table, as entries that were ignored matter now. */
  void rescan() {
    complete = false;
  }

  /** Whether the next look can wait for a second. Copies can: their own director reports them. */
  boolean isQuiet() {
    return complete
        && !flags.hasOwnChanges()
        && postponed.isEmpty()
        && !revisits.isDueWithin(second);
  }

  /**
   * Whether entries may have come to other ways since this was asked last, or from another plane:
   * they look new there, though other directors may know them.
   */
  boolean mayHaveMoved() {
    long before = askedWith;
    askedWith = SharedMemory.getLong(config, Layout.Config.SETS_IN_USE);
    moving = !complete || askedWith != before || askedWith >>> Integer.SIZE != 0;
    return moving;
  }

  /** The number of ways in which entries may lie. */
  private long ways() {
    long setsInUse = SharedMemory.getLong(config, Layout.Config.SETS_IN_USE);
    long sets = Math.max((int) setsInUse, (int) (setsInUse >>> 32)) + 1L;
    return SharedMemory.getLong(config, Layout.Config.OVERFLOW) == 0
        ? Math.min(sets * Layout.WAYS, table.byteSize() / Layout.Conn.SIZE)
        : table.byteSize() / Layout.Conn.SIZE;
  }

  /**
   * Finds what has changed.
   *
   * @param rulesChanged whether {@link Rules#isNeedless} may have another answer for an entry than
   *     before
   * @return the number of this look
   */
  int look(int jiffies, boolean rulesChanged) {
    int elapsed = jiffies - now;
    int openedBefore = opened;
    boolean scans = !complete;
    complete = false;
    now = jiffies;
    look++;
    recorded = (SharedMemory.getInt(config, Layout.Config.KNOBS) & Layout.KNOB_SYNC_RECORDS) != 0;
    times.set(look & TIMES - 1, pair(opened, now));
    begins[look & LOOKS - 1] = changes;
    crowded =
        SharedMemory.getLong(config, Layout.Config.OVERFLOW) != 0
            && (int) SharedMemory.getLong(config, Layout.Config.SETS_IN_USE) + 1
                == capacity / Layout.WAYS;
    postponed.stream().forEach(way -> report(way, (int) marks.get(way)));
    postponed.clear();
    if (scans) {
      flags.start(QUIET_SECONDS * second);
      scan();
    } else {
      flags.drain(this::visit);
    }
    for (int way = rulesChanged ? withheld.nextSetBit(0) : -1;
        way >= 0;
        way = withheld.nextSetBit(way + 1)) {
      withheld.clear(way);
      visit(way, /* changed= */ false, /* copied= */ false);
    }
    double turnover = crowded ? (double) (opened - openedBefore) / capacity : 0;
    times.set(look & TIMES - 1, pair(opened, now));
    revisits.advance(
        elapsed,
        turnover * REFRESHES,
        way -> visit(way, /* changed= */ false, /* copied= */ false));
    complete = true;
    return look;
  }

  /** Copies, then compares: shared memory costs a check for each word that is read. */
  private void scan() {
    int words = Layout.Conn.SIZE / Long.BYTES;
    long[] entries = new long[words * AT_ONCE];
    for (int from = 0, ways = (int) ways(); from < ways; from += AT_ONCE) {
      int count = Math.min(AT_ONCE, ways - from);
      MemorySegment.copy(
          table, JAVA_LONG, (long) from * Layout.Conn.SIZE, entries, 0, words * count);
      for (int i = 0; i < count; i++) {
        if (entries[words * i + Layout.Conn.KEY / Long.BYTES] > 0) {
          visit(from + i, /* changed= */ true, /* copied= */ false);
        }
      }
    }
  }

  private void visit(int way, boolean changed, boolean copied) {
    long at = (long) way * Layout.Conn.SIZE;
    long mark = marks.get(way);
    long key = SharedMemory.getLong(table, at + Layout.Conn.KEY);
    if (key <= 0 || rules.isElsewhere(key)) {
      return;
    }
    long metaAndSeen = SharedMemory.getLong(table, at + Layout.Conn.META);
    int meta = (int) metaAndSeen;
    int seen = (int) (metaAndSeen >>> Integer.SIZE);
    int state = meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK;
    int says = said(key, meta);
    boolean same = (int) mark == says;
    if (changed && isHandshake(ConnectionState.of(state))) {
      reopened[(int) reopenedCount++ & MAX_REOPENED - 1] = way;
    }
    // An entry that a revisit finds changed has a flag, which says whose it is.
    if (!reported[state] || !(same || changed || copied)) {
      return;
    }
    int last = (int) (mark >>> Integer.SIZE) & ~TAKEN;
    // Others may have the entry that was here: the same client's, perhaps, with another server.
    boolean known = copied || (last != 0 && (((int) mark ^ says) & ~VERSION_BITS) == 0);
    if (!known && rules.isNeedless(way, key, meta)) {
      mark(way, 0, says);
      withheld.set(way);
      return;
    }
    int timeout = rules.timeout(key, state);
    boolean unreported = false;
    // A template that was prolonged may have a time before its last report.
    boolean prolonged = changed && ConnectionState.of(state).template();
    // The client may have opened and closed it again since the last look. Its record, or a page
    // that was read in between, has then left an open entry at the peers, which only this report
    // replaces.
    boolean reused = changed && isClosingTcp(ConnectionState.of(state));
    if ((copied && !changed) || (over[state] && !known && !moving && !recorded)) {
      mark(way, look | TAKEN, says);
    } else if (same && last != 0 && !prolonged && !reused) {
      unreported = !refresh(way, says, last, seen, timeout);
    } else {
      opened += known ? 0 : 1;
      report(way, says);
    }
    if (!over[state] && (unreported || now - seen <= (QUIET_SECONDS + 1) * second)) {
      revisits.add(way, timeout / 4);
    }
  }

  /**
   * Reports an entry again if that is due. Returns whether the peers know of its last packet,
   * within a second.
   */
  private boolean refresh(int way, int says, int last, int seen, int timeout) {
    // For a look of long ago, a later one has to do.
    long then = times.get(Math.max(last, look - TIMES + 1) & TIMES - 1);
    int patience = Math.min(timeout / REFRESHES, LONGEST_REFRESH_SECONDS * second);
    int newer = seen - (int) then;
    boolean turnedOver = crowded && opened - (int) (then >>> Integer.SIZE) > capacity / REFRESHES;
    if (newer <= (turnedOver ? 0 : Math.min(second, patience))) {
      return true;
    }
    boolean due = turnedOver || now - (int) then > patience;
    if (due) {
      report(way, says);
    }
    return due;
  }

  private void report(int way, int says) {
    mark(way, look, says);
    recent.set((int) changes & RECENT - 1, way);
    changes++;
  }

  private void mark(int way, int at, int says) {
    marks.set(way, pair(at, says));
    marked = Math.max(marked, way + 1);
  }

  private static long pair(int upper, int lower) {
    return (long) upper << Integer.SIZE | Integer.toUnsignedLong(lower);
  }

  /** The place in the list of the first change after this look; -1: it is no longer listed. */
  long listed(int after) {
    if (after >= look) {
      return changes;
    }
    if (after == 0 || look - after >= LOOKS) {
      return -1;
    }
    long begin = begins[after + 1 & LOOKS - 1];
    return changes - begin > RECENT ? -1 : begin;
  }

  /** The end of the list. */
  long changes() {
    return changes;
  }

  /** The way at a place of the list; -1: it is no longer there. */
  int way(long place) {
    return changes - place > RECENT ? -1 : (int) recent.get((int) place & RECENT - 1);
  }

  /** How many ways have marks. */
  long marked() {
    return marked;
  }

  /** Whether the entry was reported after this look; for look 0, whether it was ever reported. */
  boolean changedAfter(long way, int after) {
    int at = (int) (marks.get((int) way) >>> Integer.SIZE);
    return after == 0 ? at != 0 : at > after;
  }

  /**
   * Whether the way's mark belongs to this entry, and not to an earlier one. An entry that no scan
   * has seen must not be sent: if it ended before the next scan, its end would seem to concern
   * nobody.
   */
  boolean isMarked(long way, long key, int meta) {
    return (((int) marks.get((int) way) ^ said(key, meta)) & ~VERSION_BITS) == 0;
  }

  /** Frees the marks. An outgrown plane would otherwise keep them until a full collection. */
  void close() {
    arena.close();
  }
}
