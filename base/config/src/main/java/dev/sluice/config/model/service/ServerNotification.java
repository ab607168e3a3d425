package dev.sluice.config.model.service;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.script.Script;
import org.jspecify.annotations.Nullable;

/**
 * The scripts and mail alerts for state changes of a virtual server or a real server.
 *
 * @param up the {@code quorum_up} or {@code notify_up} script, or null for none
 * @param down the {@code quorum_down} or {@code notify_down} script, or null for none
 * @param smtpAlert whether a state change is reported by mail
 * @param snmpName the name that SNMP reports, or null for none
 */
public record ServerNotification(
    @SetBy(value = "quorum_up", inner = "notify_up") @Nullable Script up,
    @SetBy(value = "quorum_down", inner = "notify_down") @Nullable Script down,
    boolean smtpAlert,
    @Nullable String snmpName) {
  private static final ServerNotification MAIL = new ServerNotification(null, null, true, null);

  /** Returns settings without scripts, which send mail if a mail server is configured. */
  public static ServerNotification byMail() {
    return MAIL;
  }
}
