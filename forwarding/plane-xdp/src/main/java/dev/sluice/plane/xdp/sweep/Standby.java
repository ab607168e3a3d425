package dev.sluice.plane.xdp.sweep;

import dev.sluice.plane.xdp.connection.ConnectionTable.Times;
import dev.sluice.plane.xdp.connection.ExpiryIndex;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Replaces sweeps with an {@link ExpiryIndex} while the plane forwards nothing, and only peers
 * write to its table. On the sweeper's thread, but for {@link #copied}.
 */
final class Standby {
  /** Ticks after our last packet: our handshakes are over, and the next packet is not near. */
  private static final int AFTER_FORWARDING = 64;

  private static final int AFTER_INTERRUPTION = 4;

  /** Limits the heap; with more keys in a tick, a sweep is cheaper anyway. */
  private static final int MOST_QUEUED = 1 << 18;

  /** Keys in a tick, on average, above which sweeps cost less than the index, and no memory. */
  private static final int BUSY_KEYS = 1 << 13;

  private static final int AVERAGED_TICKS = 8;

  private final Function<Times, ExpiryIndex> indexer;
  private final Queue<long[]> written = new ConcurrentLinkedQueue<>();
  private final AtomicInteger queued = new AtomicInteger();
  private final AtomicBoolean overflowed = new AtomicBoolean();
  private final AtomicInteger keysInTick = new AtomicInteger();
  private int averageKeys;
  private boolean busy;
  private volatile boolean hasCopies;
  private volatile boolean queueing;
  private @Nullable ExpiryIndex index;
  private int ticksLeft = AFTER_INTERRUPTION;

  Standby(Function<Times, ExpiryIndex> indexer) {
    this.indexer = indexer;
  }

  /** A peer's entries with these keys have been written to the table. */
  void copied(long[] keys) {
    hasCopies = true;
    keysInTick.addAndGet(keys.length);
    if (queued.get() > MOST_QUEUED) {
      overflowed.set(true);
    } else if (queueing) {
      queued.addAndGet(keys.length);
      written.add(keys);
    }
  }

  /**
   * Begins or continues the standby if it can; returns how many bytes of the table were read.
   *
   * @param persistent whether there may be templates, which a sweep would prolong past the peer's
   */
  long tick(Times times, boolean persistent) {
    if (overflowed.getAndSet(false)) {
      interrupt();
    }
    ticksLeft = Math.max(0, ticksLeft - 1);
    averageKeys += (keysInTick.getAndSet(0) - averageKeys) / AVERAGED_TICKS;
    busy = !persistent && averageKeys > (busy ? BUSY_KEYS / 2 : BUSY_KEYS);
    if (busy) {
      dropIndex();
    } else if (index == null && isOn()) {
      queueing = true; // first, for what is written while the table is read
      index = indexer.apply(times);
    }
    for (int batches = written.size(); batches > 0; batches--) {
      long[] keys = written.remove();
      queued.addAndGet(-keys.length);
      if (index != null) {
        index.written(keys, times);
      }
    }
    return index == null ? 0 : index.expire(times);
  }

  /** Whether the plane only holds the connections of its peers. */
  boolean isOn() {
    return hasCopies && ticksLeft == 0;
  }

  boolean replacesSweeps() {
    return index != null;
  }

  /** The plane has had packets of its own. */
  void forwarded() {
    hasCopies = false;
    ticksLeft = AFTER_FORWARDING;
    interrupt();
  }

  /** Goes back to sweeps for a few ticks, and frees the index. */
  void interrupt() {
    ticksLeft = Math.max(ticksLeft, AFTER_INTERRUPTION);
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
