package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_NOTIFY_PRIORITY_CHANGES;
import static dev.sluice.config.read.global.MailKeywords.SMTP_ALERT_VRRP;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.Notification;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code vrrp_instance} for the scripts and emails that a state change
 * triggers, and builds their model. Sync groups reuse some of these keywords.
 */
final class NotifyKeywords {
  private static final String DUPLICATE_LINE_REMEDY = "call both from one script";

  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<ScriptCommand> NOTIFY_MASTER =
      declareScript("notify_master").meaning("Script to run on becoming MASTER.");

  static final Setting<ScriptCommand> NOTIFY_BACKUP =
      declareScript("notify_backup").meaning("Script to run on becoming BACKUP.");

  static final Setting<ScriptCommand> NOTIFY_FAULT =
      declareScript("notify_fault").meaning("Script to run on becoming FAULT.");

  static final Setting<ScriptCommand> NOTIFY_STOP =
      declareScript("notify_stop").meaning("Script to run when the daemon stops.");

  private static final Setting<Optional<ScriptCommand>> NOTIFY_DELETED =
      KEYWORDS
          .value(
              "notify_deleted",
              ValueTypes.optional(
                  ValueTypes.<ScriptCommand, Optional<ScriptCommand>>map(
                      ValueTypes.command(), Optional::of),
                  Optional.empty()))
          .once(DUPLICATE_LINE_REMEDY)
          .secret(Secrecy.ARGUMENTS)
          .meaning(
              "Script to run when the interface is deleted, or a reload removes the instance. Even"
                  + " without a command, it makes notify and the pipes report DELETED instead of"
                  + " FAULT.");

  static final Setting<ScriptCommand> NOTIFY =
      declareScript("notify")
          .meaning(
              "Script to run at every change of state, with INSTANCE, name, state and priority appended.");

  private static final Setting<ScriptCommand> NOTIFY_MASTER_RX_LOWER_PRI =
      declareScript("notify_master_rx_lower_pri")
          .meaning("Script to run when a MASTER receives an advert with a lower priority.");

  static final Setting<Boolean> NOTIFY_PRIORITY_CHANGES =
      KEYWORDS
          .value("notify_priority_changes", ValueTypes.optionalBool())
          .inherits(VRRP_NOTIFY_PRIORITY_CHANGES)
          .meaning("Notify pipes get changes of the effective priority, too.");

  static final Setting<Boolean> SMTP_ALERT =
      KEYWORDS
          .value("smtp_alert", ValueTypes.optionalBool())
          .inherits(SMTP_ALERT_VRRP)
          .meaning("Send mail when the state changes.");

  private NotifyKeywords() {}

  /**
   * Builds the notification settings of an instance or a sync group.
   *
   * @param group the sync group of the instance, or null if there is none
   */
  static Notification build(ParsedValues b, @Nullable ParsedValues group, ScriptValidator scripts) {
    var commands =
        new NotifyScripts(
            validateScript(b.find(NOTIFY_MASTER), scripts),
            validateScript(b.find(NOTIFY_BACKUP), scripts),
            validateScript(b.find(NOTIFY_FAULT), scripts),
            validateScript(b.find(NOTIFY_STOP), scripts),
            validateScript(b.get(NOTIFY_DELETED, Optional.empty()).orElse(null), scripts),
            validateScript(b.find(NOTIFY_MASTER_RX_LOWER_PRI), scripts),
            validateScript(b.find(NOTIFY), scripts),
            b.has(NOTIFY_DELETED));
    ParsedValues deciding = group == null || b.has(NOTIFY_PRIORITY_CHANGES) ? b : group;
    return new Notification(commands, deciding.get(NOTIFY_PRIORITY_CHANGES), b.get(SMTP_ALERT));
  }

  private static Setting<ScriptCommand> declareScript(String keyword) {
    return KEYWORDS.value(keyword, ValueTypes.command()).once(DUPLICATE_LINE_REMEDY);
  }

  private static @Nullable Script validateScript(
      @Nullable ScriptCommand command, ScriptValidator scripts) {
    return command == null ? null : scripts.notify(command);
  }
}
