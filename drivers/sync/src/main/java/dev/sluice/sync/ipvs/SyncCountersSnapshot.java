package dev.sluice.sync.ipvs;

import java.util.Map;

/**
 * An immutable copy of the counters of one role (master or backup) of the IPVS sync daemon: what
 * the role has sent or received since it started.
 *
 * @param connections the number of connections, including repetitions
 * @param dropped the number of drops for each reason that has occurred
 */
public record SyncCountersSnapshot(
    long messages, long connections, Map<SyncDropReason, Long> dropped) {
  public SyncCountersSnapshot {
    dropped = Map.copyOf(dropped);
  }
}
