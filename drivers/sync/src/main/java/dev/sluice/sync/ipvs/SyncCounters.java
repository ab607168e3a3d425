package dev.sluice.sync.ipvs;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the messages and connections that a role has sent or received since it began. */
final class SyncCounters {
  private final LongAdder messages = new LongAdder();
  private final LongAdder connections = new LongAdder();
  private final Map<Refusal, LongAdder> refused = new ConcurrentHashMap<>();

  void message() {
    messages.increment();
  }

  void connections(long more) {
    connections.add(more);
  }

  void refused(Refusal reason) {
    refused(reason, 1);
  }

  void refused(Refusal reason, long more) {
    if (more > 0) {
      refused.computeIfAbsent(reason, _ -> new LongAdder()).add(more);
    }
  }

  SyncCounts counts() {
    var reasons = new EnumMap<Refusal, Long>(Refusal.class);
    refused.forEach((reason, number) -> reasons.put(reason, number.sum()));
    return new SyncCounts(messages.sum(), connections.sum(), reasons);
  }
}
