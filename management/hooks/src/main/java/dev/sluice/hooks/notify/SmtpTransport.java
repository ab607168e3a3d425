package dev.sluice.hooks.notify;

import dev.sluice.config.TextSanitizer;
import dev.sluice.linux.netlink.SourceAddressSelector;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Sends an email as keepalived does: by plain SMTP with HELO, MAIL, RCPT and DATA, without TLS or
 * authentication. It blocks the thread of {@link Mailer}. This is the only class that refers to the
 * mail library, so that the library is not loaded before the first email.
 */
final class SmtpTransport implements Mailer.MailTransport {

  /**
   * The maximum length of a failure reason, which may quote several lines of the mail server's
   * response.
   */
  private static final int MAX_REASON_LENGTH = 512;

  private static final String NO_DOMAIN_HINT =
      "; this machine's name has no domain: write smtp_helo_name and notification_email_from, or"
          + " give it one in /etc/hosts";

  @Override
  public void send(MailAlertSettings account, MailAlert alert) throws IOException {
    Thread.currentThread().setContextClassLoader(SmtpTransport.class.getClassLoader());
    String heloName = account.resolveHeloName();
    InetAddress from = SourceAddressSelector.to(InetAddress.getByName(account.server()));
    String sender = account.resolveSender();
    Session session = Session.getInstance(settings(account, from, heloName, sender));
    try {
      MimeMessage message = new MimeMessage(session);
      message.setFrom(new InternetAddress(sender, false));
      for (String recipient : account.to()) {
        message.addRecipient(Message.RecipientType.TO, new InternetAddress(recipient, false));
      }
      message.setSubject(
          TextSanitizer.line("[" + account.router() + "] " + alert.subject()), "UTF-8");
      message.setHeader(
          "Date",
          DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneId.systemDefault())));
      message.setHeader("X-Mailer", "sluice");
      message.setText(TextSanitizer.lines(alert.body()), "UTF-8");
      Transport.send(message);
    } catch (MessagingException e) {
      String reason = reason(e);
      // A permanent SMTP error (5xx) after a HELO name without a domain is probably caused by that
      // name.
      boolean refused = reason.startsWith("5") && heloName.indexOf('.') < 0;
      throw new IOException(refused ? reason + NO_DOMAIN_HINT : reason, e);
    }
  }

  private static Properties settings(
      MailAlertSettings account, @Nullable InetAddress from, String heloName, String sender) {
    String millis = Long.toString(Math.max(1, account.timeout().toMillis()));
    Properties settings = new Properties();
    settings.setProperty("mail.transport.protocol", "smtp");
    settings.setProperty("mail.smtp.host", account.server());
    settings.setProperty("mail.smtp.port", Integer.toString(account.port()));
    settings.setProperty("mail.smtp.localhost", heloName);
    // The library takes the domain of the Message-ID from this address.
    settings.setProperty("mail.from", sender);
    settings.setProperty("mail.smtp.ehlo", "false");
    settings.setProperty("mail.smtp.auth", "false");
    settings.setProperty("mail.smtp.starttls.enable", "false");
    // An invalid recipient must not prevent delivery to the other recipients.
    settings.setProperty("mail.smtp.sendpartial", "true");
    var _ = settings.put("mail.smtp.socketFactory", new SmtpSizeLimitSocketFactory(from));
    settings.setProperty("mail.smtp.socketFactory.fallback", "false");
    settings.setProperty("mail.smtp.connectiontimeout", millis);
    settings.setProperty("mail.smtp.timeout", millis);
    settings.setProperty("mail.smtp.writetimeout", millis);
    return settings;
  }

  /** Returns the message of the root cause, truncated and without control characters. */
  private static String reason(MessagingException e) {
    Throwable last = e;
    while (last instanceof MessagingException m && m.getNextException() != null) {
      last = m.getNextException();
    }
    String message = String.valueOf(last.getMessage()).strip().replaceAll("\\R", " ");
    return TextSanitizer.line(
        message.length() <= MAX_REASON_LENGTH
            ? message
            : message.substring(0, MAX_REASON_LENGTH) + "…");
  }
}
