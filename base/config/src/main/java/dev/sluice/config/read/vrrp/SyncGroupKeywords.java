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
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.read.track.TrackBlockKeywords;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.Setting;
import dev.sluice.config.text.ConfigToken;
import java.util.List;

/**
 * Declares the keywords of the {@code vrrp_sync_group} block, and builds the {@link VrrpSyncGroup}
 * model. The instances of a sync group fail over together.
 */
public final class SyncGroupKeywords {
  static final KeywordTable<SyncGroupBuilder> TABLE = KeywordTable.named("vrrp_sync_group");

  public static final Setting<List<ConfigToken>> MEMBERS =
      TABLE
          .list("group", "INSTANCE", LineArguments::takeRemaining)
          .meaning("The instances that fail over together.");

  static {
    TrackBlockKeywords.addTo(TABLE, b -> b.trackers);
  }

  public static final Setting<Boolean> SYNC_GROUP_TRACKING_WEIGHT =
      TABLE
          .flag("sync_group_tracking_weight")
          .meaning("Weighted trackers of the members still apply.");

  static {
    TABLE.addCopyOf(NOTIFY_MASTER).meaning("Script to run when the group becomes MASTER.");
    TABLE.addCopyOf(NOTIFY_BACKUP).meaning("Script to run when the group becomes BACKUP.");
    TABLE.addCopyOf(NOTIFY_FAULT).meaning("Script to run when the group becomes FAULT.");
    TABLE.addCopyOf(NOTIFY_STOP);
    TABLE
        .addCopyOf(NOTIFY)
        .meaning("Script to run at every change of state, with GROUP, name, state and 0 appended.");
    TABLE
        .addCopyOf(SMTP_ALERT)
        .defaultText("")
        .meaning("Send mail when the group changes its state.");
    TABLE.addCopyOf(NOTIFY_PRIORITY_CHANGES).defaultText("");
    TABLE
        .flag("global_tracking")
        .sameAs(SYNC_GROUP_TRACKING_WEIGHT)
        .deprecated("write sync_group_tracking_weight: it does the same")
        .meaning("As sync_group_tracking_weight.");
  }

  private SyncGroupKeywords() {}

  /**
   * Builds the group.
   *
   * @param members the names of the members that are valid and will run
   */
  static VrrpSyncGroup build(
      SyncGroupBuilder b, List<String> members, Tracking tracking, ScriptValidator scripts) {
    return new VrrpSyncGroup(
        b.name,
        members,
        b.get(SYNC_GROUP_TRACKING_WEIGHT),
        tracking,
        NotifyKeywords.build(b, null, scripts));
  }
}
