package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.track.Tracking;
import java.util.List;

/**
 * {@code vrrp_sync_group}: instances that move together.
 *
 * @param trackingWeight weighted trackers of the members stay in force
 */
public record VrrpSyncGroup(
    String name,
    @SetBy("group") List<String> members,
    @SetBy("sync_group_tracking_weight") boolean trackingWeight,
    Tracking tracking,
    Notification notification) {

  public VrrpSyncGroup {
    members = List.copyOf(members);
  }
}
