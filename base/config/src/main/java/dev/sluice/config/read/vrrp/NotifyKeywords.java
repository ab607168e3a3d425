package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_NOTIFY_PRIORITY_CHANGES;
import static dev.sluice.config.read.global.MailKeywords.SMTP_ALERT_VRRP;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.Notification;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The keywords of {@code vrrp_instance} for scripts and mail at a change; groups have some, too.
 */
final class NotifyKeywords {
  private static final String ONE_SCRIPT = "call both from one script";

  static final Block<Values> ROWS = Block.part();

  static final Setting<ScriptCommand> NOTIFY_MASTER =
      script("notify_master").meaning("Script to run on becoming MASTER.");

  static final Setting<ScriptCommand> NOTIFY_BACKUP =
      script("notify_backup").meaning("Script to run on becoming BACKUP.");

  static final Setting<ScriptCommand> NOTIFY_FAULT =
      script("notify_fault").meaning("Script to run on becoming FAULT.");

  static final Setting<ScriptCommand> NOTIFY_STOP =
      script("notify_stop").meaning("Script to run when the daemon stops.");

  private static final Setting<Optional<ScriptCommand>> NOTIFY_DELETED =
      ROWS.value(
              "notify_deleted",
              Types.optional(
                  Types.<ScriptCommand, Optional<ScriptCommand>>map(Types.command(), Optional::of),
                  Optional.empty()))
          .once(ONE_SCRIPT)
          .secret(Secrecy.ARGUMENTS)
          .meaning(
              "Script to run when the interface is deleted, or a reload removes the instance. Even"
                  + " without a command, it makes notify and the pipes report DELETED instead of"
                  + " FAULT.");

  static final Setting<ScriptCommand> NOTIFY =
      script("notify")
          .meaning(
              "Script to run at every change of state, with INSTANCE, name, state and priority appended.");

  private static final Setting<ScriptCommand> NOTIFY_MASTER_RX_LOWER_PRI =
      script("notify_master_rx_lower_pri")
          .meaning("Script to run when a MASTER receives an advert with a lower priority.");

  static final Setting<Boolean> NOTIFY_PRIORITY_CHANGES =
      ROWS.value("notify_priority_changes", Types.optionalBool())
          .inherits(VRRP_NOTIFY_PRIORITY_CHANGES)
          .meaning("Notify pipes get changes of the effective priority, too.");

  static final Setting<Boolean> SMTP_ALERT =
      ROWS.value("smtp_alert", Types.optionalBool())
          .inherits(SMTP_ALERT_VRRP)
          .meaning("Send mail when the state changes.");

  private NotifyKeywords() {}

  /**
   * Of an instance or a group.
   *
   * @param group that the instance belongs to; null: none
   */
  static Notification build(Values b, @Nullable Values group, Scripts scripts) {
    var commands =
        new NotifyScripts(
            run(b.find(NOTIFY_MASTER), scripts),
            run(b.find(NOTIFY_BACKUP), scripts),
            run(b.find(NOTIFY_FAULT), scripts),
            run(b.find(NOTIFY_STOP), scripts),
            run(b.get(NOTIFY_DELETED, Optional.empty()).orElse(null), scripts),
            run(b.find(NOTIFY_MASTER_RX_LOWER_PRI), scripts),
            run(b.find(NOTIFY), scripts),
            b.has(NOTIFY_DELETED));
    Values deciding = group == null || b.has(NOTIFY_PRIORITY_CHANGES) ? b : group;
    return new Notification(commands, deciding.get(NOTIFY_PRIORITY_CHANGES), b.get(SMTP_ALERT));
  }

  private static Setting<ScriptCommand> script(String keyword) {
    return ROWS.value(keyword, Types.command()).once(ONE_SCRIPT);
  }

  private static @Nullable Script run(@Nullable ScriptCommand command, Scripts scripts) {
    return command == null ? null : scripts.notify(command);
  }
}
