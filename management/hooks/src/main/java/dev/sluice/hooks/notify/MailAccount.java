package dev.sluice.hooks.notify;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.linux.HostName;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The mail server, the sender and the recipients.
 *
 * @param router the name in brackets before every subject
 * @param server an address or a name
 * @param heloName null: this machine's name
 * @param timeout for connecting, and for every answer
 * @param from null: our user at this machine
 */
record MailAccount(
    String router,
    String server,
    int port,
    @Nullable String heloName,
    Duration timeout,
    @Nullable String from,
    List<String> to) {
  MailAccount {
    to = List.copyOf(to);
  }

  /** The configured account; empty without a recipient or a server. */
  static Optional<MailAccount> of(GlobalDefs global) {
    GlobalDefs.Mail mail = global.mail();
    if (mail.server().host() == null || mail.to().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new MailAccount(
            Objects.requireNonNullElse(global.routerId(), HostName.ofKernel()),
            mail.server().host(),
            mail.server().port(),
            mail.server().heloName(),
            mail.server().connectTimeout(),
            mail.from(),
            mail.to()));
  }

  /**
   * The name for HELO. Mail servers require it with its domain (RFC 5321 section 4.1.1.1), which
   * may take a query to a name server: not for an event loop.
   */
  String greeting() {
    return heloName != null ? heloName : HostName.full();
  }

  /** The sender's address, which may take a query to a name server, too. */
  String sender() {
    return from != null ? from : System.getProperty("user.name", "root") + "@" + HostName.full();
  }
}
