package dev.sluice.config.model.service;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.script.Script;
import org.jspecify.annotations.Nullable;

/**
 * Scripts and mail for changes of a virtual server or a real server.
 *
 * @param up {@code quorum_up} or {@code notify_up}; null: none
 * @param down {@code quorum_down} or {@code notify_down}; null: none
 * @param smtpAlert mail when something changes
 * @param snmpName null: none
 */
public record ServerNotification(
    @SetBy(value = "quorum_up", inner = "notify_up") @Nullable Script up,
    @SetBy(value = "quorum_down", inner = "notify_down") @Nullable Script down,
    boolean smtpAlert,
    @Nullable String snmpName) {
  private static final ServerNotification MAIL = new ServerNotification(null, null, true, null);

  /** No script, but mail where a mail server is configured. */
  public static ServerNotification byMail() {
    return MAIL;
  }
}
