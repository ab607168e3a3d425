package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Types;
import java.util.Optional;

/** The keywords of {@code vrrp_instance} for scripts and mail at a change. */
final class NotifyRows {
  private NotifyRows() {}

  static void add(Block<InstanceBuilder> table) {
    notify(table, "notify_master", NotifyBuilder.Kind.MASTER, "Run on becoming MASTER.");
    notify(table, "notify_backup", NotifyBuilder.Kind.BACKUP, "Run on becoming BACKUP.");
    notify(table, "notify_fault", NotifyBuilder.Kind.FAULT, "Run on becoming FAULT.");
    notify(table, "notify_stop", NotifyBuilder.Kind.STOP, "Run when the daemon stops.");
    table
        .rowAt(
            "notify_deleted",
            Types.optional(
                Types.<ScriptCommand, Optional<ScriptCommand>>map(Types.command(), Optional::of),
                Optional.empty()),
            (b, v, a) -> b.notify.deleted(v, a))
        .secret(Secrecy.ARGUMENTS)
        .meaning(
            "Run when the interface is deleted, or a reload removes the instance. Even"
                + " without a command, it makes notify and the pipes report DELETED instead of"
                + " FAULT.");
    notify(
        table,
        "notify",
        NotifyBuilder.Kind.ANY,
        "Run at every change of state, with INSTANCE, name, state and priority appended.");
    notify(
        table,
        "notify_master_rx_lower_pri",
        NotifyBuilder.Kind.MASTER_RX_LOWER_PRI,
        "Run when a MASTER receives an advert with a lower priority.");
    table
        .row("notify_priority_changes", Types.optionalBool(), (b, v) -> b.notifyPriorityChanges = v)
        .standard("vrrp_notify_priority_changes")
        .meaning("Notify pipes get changes of the effective priority, too.");
    table
        .row("smtp_alert", Types.optionalBool(), (b, v) -> b.smtpAlert = v)
        .standard("smtp_alert_vrrp")
        .meaning("Mail at a change of state.");
  }

  private static void notify(
      Block<InstanceBuilder> table, String keyword, NotifyBuilder.Kind kind, String meaning) {
    table.rowAt(keyword, Types.command(), (b, v, a) -> b.notify.set(kind, v, a)).meaning(meaning);
  }
}
