package dev.sluice.plane.xdp.sweep;

import dev.sluice.plane.xdp.connection.ConnectionTable.SweepTimes;
import dev.sluice.plane.xdp.connection.ExpiryIndex;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Expires connection entries cheaply on a backup director, whose table is written only by
 * connection sync. Normally a <em>sweep</em> reads the whole table, as often as once per tick
 * (second). This class instead builds an {@link ExpiryIndex} once. It then reads only the entries
 * that a peer has written or whose deadline has come.
 *
 * <p>The index is built when the data plane has received entries from a peer and has not forwarded
 * a packet for 64 ticks. It is dropped, and ordinary sweeps resume, in these cases:
 *
 * <ul>
 *   <li>The plane forwards a packet ({@link #onForwarded}).
 *   <li>{@link ConnectionTableSweep} needs real sweeps, for example to resize the table ({@link
 *       #interrupt}).
 *   <li>Peers write so many entries that sweeps are cheaper.
 * </ul>
 *
 * <p>The class runs on the sweep thread, except for {@link #onPeerEntriesWritten}. See
 * docs/development/plane.md#on-a-backup.
 */
final class BackupConnectionExpirer {
  /**
   * The ticks to wait after the last forwarded packet. By then this director's own handshakes are
   * over, and another packet is unlikely to follow soon.
   */
  private static final int DELAY_AFTER_FORWARDING_TICKS = 64;

  private static final int DELAY_AFTER_INTERRUPTION_TICKS = 4;

  /**
   * The limit for keys that wait for the next tick, which bounds the heap. With more keys in one
   * tick, a sweep is cheaper anyway.
   */
  private static final int MAX_QUEUED_KEYS = 1 << 18;

  /**
   * The average number of written keys per tick above which sweeps take less time than the index.
   * Sweeps also need no memory.
   */
  private static final int BUSY_KEYS_PER_TICK = 1 << 13;

  private static final int AVERAGED_TICKS = 8;

  private final Function<SweepTimes, ExpiryIndex> indexFactory;
  private final Queue<long[]> writtenKeys = new ConcurrentLinkedQueue<>();
  private final AtomicInteger queuedKeyCount = new AtomicInteger();
  private final AtomicBoolean overflowed = new AtomicBoolean();
  private final AtomicInteger keysInTick = new AtomicInteger();
  private int averageKeysPerTick;
  private boolean busy;
  private volatile boolean hasPeerEntries;
  private volatile boolean queueing;
  private @Nullable ExpiryIndex index;
  private int delayTicks = DELAY_AFTER_INTERRUPTION_TICKS;

  BackupConnectionExpirer(Function<SweepTimes, ExpiryIndex> indexFactory) {
    this.indexFactory = indexFactory;
  }

  /** Queues the keys of entries that were just written for a peer. May be called on any thread. */
  void onPeerEntriesWritten(long[] keys) {
    hasPeerEntries = true;
    keysInTick.addAndGet(keys.length);
    if (queuedKeyCount.get() > MAX_QUEUED_KEYS) {
      overflowed.set(true);
    } else if (queueing) {
      queuedKeyCount.addAndGet(keys.length);
      writtenKeys.add(keys);
    }
  }

  /**
   * Builds, updates or drops the index, and expires the entries that are due.
   *
   * @param persistent whether there may be persistence templates. The index is then kept even under
   *     load, because a sweep would prolong templates beyond their lifetime at the peer
   * @return the number of bytes of the table that were read
   */
  long tick(SweepTimes times, boolean persistent) {
    if (overflowed.getAndSet(false)) {
      interrupt();
    }
    delayTicks = Math.max(0, delayTicks - 1);
    averageKeysPerTick += (keysInTick.getAndSet(0) - averageKeysPerTick) / AVERAGED_TICKS;
    busy = !persistent && averageKeysPerTick > (busy ? BUSY_KEYS_PER_TICK / 2 : BUSY_KEYS_PER_TICK);
    if (busy) {
      dropIndex();
    } else if (index == null && holdsOnlyPeerConnections()) {
      // Start queueing first, so that no entry is missed that is written while the index is built.
      queueing = true;
      index = indexFactory.apply(times);
    }
    for (int batches = writtenKeys.size(); batches > 0; batches--) {
      long[] keys = writtenKeys.remove();
      queuedKeyCount.addAndGet(-keys.length);
      if (index != null) {
        index.onEntriesWritten(keys, times);
      }
    }
    return index == null ? 0 : index.expire(times);
  }

  /**
   * Returns whether the plane only holds its peers' connections, and has not forwarded or been
   * interrupted recently.
   */
  boolean holdsOnlyPeerConnections() {
    return hasPeerEntries && delayTicks == 0;
  }

  boolean replacesSweeps() {
    return index != null;
  }

  /** Returns to ordinary sweeps, because the plane has forwarded packets itself. */
  void onForwarded() {
    hasPeerEntries = false;
    delayTicks = DELAY_AFTER_FORWARDING_TICKS;
    interrupt();
  }

  /** Frees the index, and returns to ordinary sweeps for a few ticks. */
  void interrupt() {
    delayTicks = Math.max(delayTicks, DELAY_AFTER_INTERRUPTION_TICKS);
    dropIndex();
  }

  private void dropIndex() {
    queueing = false;
    if (index != null) {
      index.close();
      index = null;
    }
  }
}
