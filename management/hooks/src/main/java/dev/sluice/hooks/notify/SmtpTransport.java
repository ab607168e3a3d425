package dev.sluice.hooks.notify;

import dev.sluice.config.PlainText;
import dev.sluice.linux.netlink.SourceAddress;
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
 * Delivers mail to a server like keepalived: plain SMTP with HELO, MAIL, RCPT and DATA, without TLS
 * or login. The only class that names the mail library, so that nothing of it is loaded before the
 * first mail.
 */
final class SmtpTransport implements Mailer.Carrier {

  /** Limit of a reason's length: several lines of a mail server's answer. */
  private static final int LONGEST = 512;

  private static final String NAMELESS =
      "; this machine's name has no domain: write smtp_helo_name and notification_email_from, or"
          + " give it one in /etc/hosts";

  @Override
  public void send(MailAccount account, Alert alert) throws IOException {
    Thread.currentThread().setContextClassLoader(SmtpTransport.class.getClassLoader());
    String greeting = account.greeting();
    InetAddress from = SourceAddress.to(InetAddress.getByName(account.server()));
    String sender = account.sender();
    Session session = Session.getInstance(settings(account, from, greeting, sender));
    try {
      MimeMessage message = new MimeMessage(session);
      message.setFrom(new InternetAddress(sender, false));
      for (String recipient : account.to()) {
        message.addRecipient(Message.RecipientType.TO, new InternetAddress(recipient, false));
      }
      message.setSubject(PlainText.line("[" + account.router() + "] " + alert.subject()), "UTF-8");
      message.setHeader(
          "Date",
          DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneId.systemDefault())));
      message.setHeader("X-Mailer", "sluice");
      message.setText(PlainText.lines(alert.body()), "UTF-8");
      Transport.send(message);
    } catch (MessagingException e) {
      String reason = reason(e);
      boolean refused = reason.startsWith("5") && greeting.indexOf('.') < 0;
      throw new IOException(refused ? reason + NAMELESS : reason, e);
    }
  }

  private static Properties settings(
      MailAccount account, @Nullable InetAddress from, String greeting, String sender) {
    String millis = Long.toString(Math.max(1, account.timeout().toMillis()));
    Properties settings = new Properties();
    settings.setProperty("mail.transport.protocol", "smtp");
    settings.setProperty("mail.smtp.host", account.server());
    settings.setProperty("mail.smtp.port", Integer.toString(account.port()));
    settings.setProperty("mail.smtp.localhost", greeting);
    // The Message-ID gets its domain.
    settings.setProperty("mail.from", sender);
    settings.setProperty("mail.smtp.ehlo", "false");
    settings.setProperty("mail.smtp.auth", "false");
    settings.setProperty("mail.smtp.starttls.enable", "false");
    // One recipient that does not exist must not keep the others from their mail.
    settings.setProperty("mail.smtp.sendpartial", "true");
    var _ = settings.put("mail.smtp.socketFactory", new LimitedSockets(from));
    settings.setProperty("mail.smtp.socketFactory.fallback", "false");
    settings.setProperty("mail.smtp.connectiontimeout", millis);
    settings.setProperty("mail.smtp.timeout", millis);
    settings.setProperty("mail.smtp.writetimeout", millis);
    return settings;
  }

  /** The first cause, which the library wraps, without control characters and shortened. */
  private static String reason(MessagingException e) {
    Throwable last = e;
    while (last instanceof MessagingException m && m.getNextException() != null) {
      last = m.getNextException();
    }
    String words = String.valueOf(last.getMessage()).strip().replaceAll("\\R", " ");
    return PlainText.line(words.length() <= LONGEST ? words : words.substring(0, LONGEST) + "…");
  }
}
