package dev.sluice.sync.ipvs;

import java.util.Map;

/**
 * The messages and connections that a role has sent or received since it began.
 *
 * @param connections repetitions included
 * @param refused without the reasons that did not occur
 */
public record SyncCounts(long messages, long connections, Map<Refusal, Long> refused) {
  public SyncCounts {
    refused = Map.copyOf(refused);
  }
}
