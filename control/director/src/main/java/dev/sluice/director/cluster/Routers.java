package dev.sluice.director.cluster;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.util.Arrays;

/** Our VRRP instances as other directors hear of them. */
public final class Routers {
  private Routers() {}

  /** One of them. */
  public static Router of(VrrpStatus.Instance instance) {
    return new Router(
        instance.virtualRouterId(),
        state(instance.state()),
        instance.priority(),
        instance.addresses().stream()
            .sorted((a, b) -> Arrays.compareUnsigned(a.getAddress(), b.getAddress()))
            .limit(DirectorSummary.MOST_ADDRESSES)
            .toList());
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
