package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_BACKUP;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_FAULT;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_MASTER;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_PRIORITY_CHANGES;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_STOP;
import static dev.sluice.config.read.vrrp.NotifyKeywords.SMTP_ALERT;

import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.track.TrackRows;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.text.Word;
import java.util.List;

/** {@code vrrp_sync_group}. */
public final class SyncGroupKeywords {
  static final Block<SyncGroupBuilder> TABLE = Block.named("vrrp_sync_group");

  public static final Setting<List<Word>> MEMBERS =
      TABLE.list("group", "INSTANCE", Args::rest).meaning("The instances that fail over together.");

  static {
    TrackRows.rows(TABLE, b -> b.trackers);
  }

  public static final Setting<Boolean> SYNC_GROUP_TRACKING_WEIGHT =
      TABLE
          .flag("sync_group_tracking_weight")
          .meaning("Weighted trackers of the members still apply.");

  static {
    TABLE.again(NOTIFY_MASTER).meaning("Script to run when the group becomes MASTER.");
    TABLE.again(NOTIFY_BACKUP).meaning("Script to run when the group becomes BACKUP.");
    TABLE.again(NOTIFY_FAULT).meaning("Script to run when the group becomes FAULT.");
    TABLE.again(NOTIFY_STOP);
    TABLE
        .again(NOTIFY)
        .meaning("Script to run at every change of state, with GROUP, name, state and 0 appended.");
    TABLE.again(SMTP_ALERT).standard("").meaning("Send mail when the group changes its state.");
    TABLE.again(NOTIFY_PRIORITY_CHANGES).standard("");
    TABLE
        .flag("global_tracking")
        .sameAs(SYNC_GROUP_TRACKING_WEIGHT)
        .deprecated("write sync_group_tracking_weight: it does the same")
        .meaning("As sync_group_tracking_weight.");
  }

  private SyncGroupKeywords() {}

  /**
   * The group.
   *
   * @param members those that run
   */
  static VrrpSyncGroup build(
      SyncGroupBuilder b, List<String> members, Tracking tracking, Scripts scripts) {
    return new VrrpSyncGroup(
        b.name,
        members,
        b.get(SYNC_GROUP_TRACKING_WEIGHT),
        tracking,
        NotifyKeywords.build(b, null, scripts));
  }
}
