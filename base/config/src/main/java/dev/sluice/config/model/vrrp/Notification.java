package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;

/**
 * Scripts and mail for changes of an instance or a sync group.
 *
 * @param priorityChanges pipes get changes of the effective priority, too
 * @param smtpAlert mail when the state changes
 */
public record Notification(
    NotifyScripts scripts,
    @SetBy("notify_priority_changes") boolean priorityChanges,
    boolean smtpAlert) {
  private static final Notification NONE = new Notification(NotifyScripts.none(), false, false);

  /** Nobody. */
  public static Notification none() {
    return NONE;
  }
}
