package dev.sluice.director.cluster;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.util.Arrays;

/**
 * Converts the state of a local VRRP instance into the {@link Router} entry that this director
 * publishes to its peers. An instance may have a different name on each director, so the entry
 * identifies it by its virtual router ID and its addresses in sorted order.
 */
public final class VrrpInstanceSummarizer {
  private VrrpInstanceSummarizer() {}

  /**
   * Returns the entry for an instance. The entry does not include the full priority, which is the
   * priority while no tracker has failed.
   */
  public static Router of(VrrpStatus.Instance instance) {
    return new Router(
        instance.virtualRouterId(),
        state(instance.state()),
        instance.priority(),
        instance.addresses().stream()
            .sorted((a, b) -> Arrays.compareUnsigned(a.getAddress(), b.getAddress()))
            .limit(DirectorSummary.MAX_ADDRESSES)
            .toList(),
        /* fullPriority= */ 0,
        DirectorSummary.Impairment.NONE,
        instance.addresses().size() < DirectorSummary.MAX_ADDRESSES,
        instance.onlyCopies());
  }

  private static DirectorSummary.State state(VrrpState state) {
    return switch (state) {
      case INIT -> DirectorSummary.State.INIT;
      case BACKUP -> DirectorSummary.State.BACKUP;
      case MASTER -> DirectorSummary.State.MASTER;
      case FAULT -> DirectorSummary.State.FAULT;
    };
  }
}
