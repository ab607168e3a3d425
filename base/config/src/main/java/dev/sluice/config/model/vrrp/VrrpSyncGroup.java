package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.track.Tracking;
import java.util.List;

/**
 * A {@code vrrp_sync_group} block: VRRP instances that change their state together.
 *
 * @param trackingWeight whether the members' weighted trackers stay active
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
