package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.time.Duration;
import java.util.List;

/**
 * Declares the keywords of {@code global_defs} for alert emails (recipients, SMTP server and which
 * events send mail), and builds their model.
 */
public final class MailKeywords {
  private static final int SMTP_PORT = 25;

  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<List<ConfigToken>> NOTIFICATION_EMAIL =
      KEYWORDS
          .list("notification_email", "ADDRESS", LineArguments::takeRemaining)
          .atLeastOneLine()
          .meaning("Recipients of alert mails.");

  private static final Setting<String> NOTIFICATION_EMAIL_FROM =
      KEYWORDS
          .value("notification_email_from", ValueTypes.text("ADDRESS"))
          .defaultText("the daemon's user at this host")
          .absentIsError()
          .meaning("Sender of the mails.");

  private static final Setting<Server> SMTP_SERVER =
      KEYWORDS
          .value("smtp_server", ValueTypes.text("ADDRESS|NAME [PORT]"), MailKeywords::parseServer)
          .defaultText("none")
          .meaning("The SMTP server; the port defaults to 25.");

  private static final Setting<String> SMTP_HELO_NAME =
      KEYWORDS
          .value("smtp_helo_name", ValueTypes.optional(ValueTypes.text("NAME"), ""))
          .byDefault("")
          .defaultText("the host name")
          .meaning("Name to send in HELO.");

  private static final Setting<Duration> SMTP_CONNECT_TIMEOUT =
      KEYWORDS
          .value("smtp_connect_timeout", ValueTypes.seconds())
          .byDefault(Duration.ofSeconds(30))
          .meaning("Seconds to wait for the mail server.");

  private static final Setting<Boolean> SMTP_ALERT_ALL =
      KEYWORDS
          .value("smtp_alert", ValueTypes.optionalBool())
          .defaultText("on for real servers, off for VRRP")
          .meaning("Send mail when an instance or a real server changes its state.");

  public static final Setting<Boolean> SMTP_ALERT_VRRP =
      KEYWORDS
          .value("smtp_alert_vrrp", ValueTypes.optionalBool())
          .inherits(SMTP_ALERT_ALL)
          .byDefault(false)
          .defaultText("smtp_alert, else off")
          .meaning("Send mail when a VRRP state changes.");

  public static final Setting<Boolean> SMTP_ALERT_CHECKER =
      KEYWORDS
          .value("smtp_alert_checker", ValueTypes.optionalBool())
          .inherits(SMTP_ALERT_ALL)
          .byDefault(true)
          .defaultText("smtp_alert, else on")
          .meaning("Send mail when a real server changes its state.");

  private static final Setting<Boolean> NO_EMAIL_FAULTS =
      KEYWORDS.flag("no_email_faults").meaning("Send no mail when an instance enters FAULT.");

  private static final Setting<Boolean> NO_CHECKER_EMAILS =
      KEYWORDS
          .value("no_checker_emails", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Send no mail when a real server changes state.");

  private record Server(String host, int port) {}

  private MailKeywords() {}

  static GlobalDefs.Mail build(ParsedValues global) {
    Server server = global.find(SMTP_SERVER);
    String helo = global.get(SMTP_HELO_NAME);
    Duration timeout = global.get(SMTP_CONNECT_TIMEOUT);
    return new GlobalDefs.Mail(
        global.concat(NOTIFICATION_EMAIL).stream().map(ConfigToken::text).toList(),
        global.find(NOTIFICATION_EMAIL_FROM),
        new GlobalDefs.MailServer(
            server == null ? null : server.host(),
            server == null ? SMTP_PORT : server.port(),
            helo.isEmpty() ? null : helo,
            timeout.isZero() ? Duration.ofSeconds(1) : timeout),
        global.find(SMTP_ALERT_ALL),
        global.has(SMTP_ALERT_VRRP) ? global.get(SMTP_ALERT_VRRP) : null,
        global.has(SMTP_ALERT_CHECKER) ? global.get(SMTP_ALERT_CHECKER) : null,
        global.get(NO_EMAIL_FAULTS),
        global.get(NO_CHECKER_EMAILS));
  }

  private static Server parseServer(ParsedValues global, String host, LineArguments args) {
    ConfigToken port = args.poll();
    Long number = port == null ? null : ValueTypes.integer(args, port, 1, 65535);
    if (AddressLiterals.parse(host) == null
        && args.context().environment().resolve(host).isEmpty()) {
      args.context()
          .diagnostics()
          .error(
              args.tokens().get(1).at(),
              "unknown-host",
              "the mail server '" + host + "' cannot be found",
              "it is resolved again for each mail",
              "write its address, or fix the name service");
    }
    return new Server(host, number == null ? SMTP_PORT : number.intValue());
  }
}
