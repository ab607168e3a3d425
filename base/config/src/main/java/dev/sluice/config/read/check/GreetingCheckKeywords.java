package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import java.util.List;
import java.util.Objects;

/** The keywords of checks that greet a service in its own protocol, SMTP_CHECK among them. */
final class GreetingCheckKeywords {
  static final Block<CheckerBuilder> SMTP = Block.part();

  /** No table has all of these: see {@link #rows}. */
  private static final Block<Values> ROWS = Block.part();

  private static final Setting<String> HELO_NAME =
      SMTP.value("helo_name", Types.text("NAME"))
          .byDefault("smtpchecker.keepalived.org")
          .absentIsError()
          .fromOutside()
          .meaning("Name to send in HELO.");

  static {
    SMTP.block(
            "host",
            "",
            Block.<CheckerBuilder>named("host").add(ConnectionKeywords.ROWS),
            (c, args) -> new CheckerBuilder(c, CheckKind.SMTP, args.at()),
            (c, host, _) -> c.add(host))
        .fromOutside()
        .meaning("Another address to connect to; deprecated.");
  }

  private static final Setting<Boolean> TLS =
      ROWS.value("tls", Types.optionalBool())
          .byDefault(false)
          .fromOutside()
          .meaning("Use TLS from the first byte; the server's certificate is not verified.");

  private static final Setting<String> TLS_NAME =
      ROWS.value("server_name", Types.text("NAME"))
          .absentIsError()
          .fromOutside()
          .meaning("Host name of the TLS handshake.");

  static final Setting<String> LOGIN =
      ROWS.value("user", Types.text("NAME"))
          .absentIsError()
          .fromOutside()
          .meaning("User name for the password.");

  private static final Setting<String> PASSWORD =
      ROWS.value("password", Types.text("PASSWORD"))
          .absentIsError()
          .fromOutside()
          .secret(Secrecy.VALUE)
          .meaning("Authenticate before PING.");

  private static final Setting<String> DATABASE =
      ROWS.value("database", Types.text("NAME"))
          .standard("the user's name")
          .absentIsError()
          .fromOutside()
          .meaning("Database to connect to.");

  private static final Setting<String> GRPC_SERVICE =
      ROWS.value("service", Types.text("NAME"))
          .standard("the server as a whole")
          .absentIsError()
          .fromOutside()
          .meaning("Service whose health is queried.");

  private GreetingCheckKeywords() {}

  /** The keywords of a kind besides connection and pace. */
  static Block<Values> rows(CheckKind kind) {
    Block<Values> rows = Block.part();
    if (kind == CheckKind.REDIS || kind == CheckKind.LDAP || kind == CheckKind.MEMCACHED) {
      rows.again(TLS);
      rows.again(TLS_NAME);
    }
    if (kind == CheckKind.REDIS) {
      rows.again(LOGIN);
      rows.again(PASSWORD);
    }
    if (kind == CheckKind.MYSQL) {
      rows.again(LOGIN)
          .meaning(
              "Log in as this user, without a password. The default is sluice, and then a"
                  + " refused login counts as success.");
    }
    if (kind == CheckKind.POSTGRESQL) {
      rows.again(LOGIN)
          .meaning(
              "Log in as this user, up to the password request. Without a user, a refused"
                  + " login counts as success.");
      rows.again(DATABASE);
    }
    if (kind == CheckKind.GRPC) {
      rows.again(TLS);
      rows.again(TLS_NAME).meaning("Host name of the request and of the TLS handshake.");
      rows.again(GRPC_SERVICE);
    }
    return rows;
  }

  static Checker smtp(Values c, List<Checker.Connection> hosts, Checker.Pace pace) {
    return new Checker.Smtp(hosts, c.get(HELO_NAME), pace);
  }

  static Checker greeting(CheckerBuilder c, Checker.Connection connection, Checker.Pace pace) {
    return new Checker.Greeting(
        Objects.requireNonNull(c.kind.application),
        connection,
        c.get(TLS),
        c.find(TLS_NAME),
        c.find(LOGIN),
        c.find(PASSWORD),
        c.find(c.kind == CheckKind.GRPC ? GRPC_SERVICE : DATABASE),
        pace);
  }
}
