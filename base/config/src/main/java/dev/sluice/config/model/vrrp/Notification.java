package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;

/**
 * The scripts and mail alerts for state changes of a VRRP instance or a sync group.
 *
 * @param priorityChanges whether changes of the effective priority are also written to the notify
 *     FIFOs
 * @param smtpAlert whether a state change is reported by mail
 */
public record Notification(
    NotifyScripts scripts,
    @SetBy("notify_priority_changes") boolean priorityChanges,
    boolean smtpAlert) {
  private static final Notification NONE = new Notification(NotifyScripts.none(), false, false);

  /** Returns settings without any notification. */
  public static Notification none() {
    return NONE;
  }
}
