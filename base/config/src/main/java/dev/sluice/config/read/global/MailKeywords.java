package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import java.time.Duration;
import java.util.List;

/** {@code global_defs}: mail. */
public final class MailKeywords {
  private static final int SMTP_PORT = 25;

  static final Block<Values> ROWS = Block.part();

  private static final Setting<List<Word>> NOTIFICATION_EMAIL =
      ROWS.list("notification_email", "ADDRESS", Args::rest)
          .atLeastOneLine()
          .meaning("Recipients of alert mails.");

  private static final Setting<String> NOTIFICATION_EMAIL_FROM =
      ROWS.value("notification_email_from", Types.text("ADDRESS"))
          .standard("user@host")
          .absentIsError()
          .meaning("Sender of the mails.");

  private static final Setting<Server> SMTP_SERVER =
      ROWS.value("smtp_server", Types.text("ADDRESS|NAME [PORT]"), MailKeywords::server)
          .standard("none")
          .meaning("The SMTP server; the port defaults to 25.");

  private static final Setting<String> SMTP_HELO_NAME =
      ROWS.value("smtp_helo_name", Types.optional(Types.text("NAME"), ""))
          .byDefault("")
          .standard("the host name")
          .meaning("Name to send in HELO.");

  private static final Setting<Duration> SMTP_CONNECT_TIMEOUT =
      ROWS.value("smtp_connect_timeout", Types.seconds())
          .byDefault(Duration.ofSeconds(30))
          .meaning("Seconds to wait for the mail server.");

  private static final Setting<Boolean> SMTP_ALERT_ALL =
      ROWS.value("smtp_alert", Types.optionalBool())
          .standard("unset: checkers on, VRRP off,")
          .meaning("Send mail for both checkers and VRRP.");

  public static final Setting<Boolean> SMTP_ALERT_VRRP =
      ROWS.value("smtp_alert_vrrp", Types.optionalBool())
          .inherits(SMTP_ALERT_ALL)
          .byDefault(false)
          .standard("smtp_alert, else off,")
          .meaning("Send mail when a VRRP state changes.");

  public static final Setting<Boolean> SMTP_ALERT_CHECKER =
      ROWS.value("smtp_alert_checker", Types.optionalBool())
          .inherits(SMTP_ALERT_ALL)
          .byDefault(true)
          .standard("smtp_alert, else on,")
          .meaning("Send mail when a checker changes a state.");

  private static final Setting<Boolean> NO_EMAIL_FAULTS =
      ROWS.flag("no_email_faults").meaning("Send no mail when an instance enters FAULT.");

  private static final Setting<Boolean> NO_CHECKER_EMAILS =
      ROWS.value("no_checker_emails", Types.optionalBool())
          .byDefault(false)
          .meaning("Send no mail when a real server changes state.");

  private record Server(String host, int port) {}

  private MailKeywords() {}

  static GlobalDefs.Mail build(Values global) {
    Server server = global.find(SMTP_SERVER);
    String helo = global.get(SMTP_HELO_NAME);
    Duration timeout = global.get(SMTP_CONNECT_TIMEOUT);
    return new GlobalDefs.Mail(
        global.concat(NOTIFICATION_EMAIL).stream().map(Word::text).toList(),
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

  private static Server server(Values global, String host, Args args) {
    Word port = args.poll();
    Long number = port == null ? null : Types.integer(args, port, 1, 65535);
    if (AddressLiterals.parse(host) == null
        && args.context().environment().resolve(host).isEmpty()) {
      args.context()
          .diagnostics()
          .error(
              args.words().get(1).at(),
              "unknown-host",
              "the mail server '" + host + "' cannot be found",
              "it is resolved again for each mail",
              "write its address, or fix the name service");
    }
    return new Server(host, number == null ? SMTP_PORT : number.intValue());
  }
}
