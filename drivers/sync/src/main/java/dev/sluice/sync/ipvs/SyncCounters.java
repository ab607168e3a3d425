package dev.sluice.sync.ipvs;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages and connections that one role (master or backup) of the IPVS sync daemon has
 * sent, received or dropped since it started. The role's thread updates the counters, and any
 * thread may read them as a {@link SyncCountersSnapshot}.
 */
final class SyncCounters {
  private final LongAdder messages = new LongAdder();
  private final LongAdder connections = new LongAdder();
  private final Map<SyncDropReason, LongAdder> dropped = new ConcurrentHashMap<>();

  void countMessage() {
    messages.increment();
  }

  void connections(long delta) {
    connections.add(delta);
  }

  void dropped(SyncDropReason reason) {
    dropped(reason, 1);
  }

  void dropped(SyncDropReason reason, long delta) {
    if (delta > 0) {
      dropped.computeIfAbsent(reason, _ -> new LongAdder()).add(delta);
    }
  }

  SyncCountersSnapshot snapshot() {
    var reasons = new EnumMap<SyncDropReason, Long>(SyncDropReason.class);
    dropped.forEach((reason, counter) -> reasons.put(reason, counter.sum()));
    return new SyncCountersSnapshot(messages.sum(), connections.sum(), reasons);
  }
}
