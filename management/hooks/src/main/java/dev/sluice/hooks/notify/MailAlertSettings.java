package dev.sluice.hooks.notify;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.linux.HostName;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings from {@code global_defs} with which {@link Mailer} sends email alerts.
 *
 * @param router the name that appears in brackets before every subject
 * @param server the mail server's address or host name
 * @param heloName the name for HELO, or null for this host's name
 * @param timeout the timeout for connecting, and for each response
 * @param from the sender, or null for the daemon's user at this host
 */
record MailAlertSettings(
    String router,
    String server,
    int port,
    @Nullable String heloName,
    Duration timeout,
    @Nullable String from,
    List<String> to) {
  MailAlertSettings {
    to = List.copyOf(to);
  }

  /** Returns the configured settings, or empty if there is no recipient or no mail server. */
  static Optional<MailAlertSettings> of(GlobalDefs global) {
    GlobalDefs.Mail mail = global.mail();
    if (mail.server().host() == null || mail.to().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new MailAlertSettings(
            Objects.requireNonNullElse(global.routerId(), HostName.ofKernel()),
            mail.server().host(),
            mail.server().port(),
            mail.server().heloName(),
            mail.server().connectTimeout(),
            mail.from(),
            mail.to()));
  }

  /**
   * Returns the name to send in HELO. Mail servers require a fully qualified name (RFC 5321 section
   * 4.1.1.1). Finding it may block on a DNS query, so this method must not be called on an event
   * loop.
   */
  String resolveHeloName() {
    return heloName != null ? heloName : HostName.fullyQualified();
  }

  /** Returns the sender's address. Finding the default may block on a DNS query. */
  String resolveSender() {
    return from != null
        ? from
        : System.getProperty("user.name", "root") + "@" + HostName.fullyQualified();
  }
}
