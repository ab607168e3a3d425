package dev.sluice.config.read.check;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.check.CheckerBuilder.Kind;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;

/** The keywords of checks that greet a service in its own protocol, SMTP_CHECK among them. */
final class GreetingCheckTable {
  private GreetingCheckTable() {}

  static void smtp(Block<CheckerBuilder> table) {
    table
        .row("helo_name", Types.text("NAME"), (b, v) -> b.details().heloName = v)
        .absentIsError()
        .standard("smtpchecker.keepalived.org")
        .fromOutside()
        .meaning("Name to send in HELO.");
    Block<CheckerBuilder> host = Block.named("host");
    CheckerTables.connection(host);
    table
        .block(
            "host",
            "",
            host,
            (b, args) -> new CheckerBuilder(Kind.SMTP, args.at()),
            (b, child, context) -> b.details().hosts.add(child))
        .fromOutside()
        .meaning("Another address to connect to; deprecated.");
  }

  /** Keywords of these checks besides connection and pace. */
  static void greeting(Block<CheckerBuilder> table, Kind kind) {
    boolean tls = kind == Kind.REDIS || kind == Kind.LDAP || kind == Kind.MEMCACHED;
    if (tls || kind == Kind.GRPC) {
      table
          .row("tls", Types.optionalBool(), (b, v) -> b.details().tls = v)
          .standard("off")
          .fromOutside()
          .meaning("Use TLS from the first byte; the server's certificate is not verified.");
      table
          .row("server_name", Types.text("NAME"), (b, v) -> b.details().serverName = v)
          .absentIsError()
          .fromOutside()
          .meaning(
              kind == Kind.GRPC
                  ? "Host name of the request and of the TLS handshake."
                  : "Host name of the TLS handshake.");
    }
    if (kind == Kind.MYSQL || kind == Kind.POSTGRESQL || kind == Kind.REDIS) {
      table
          .row("user", Types.text("NAME"), (b, v) -> b.details().user = v)
          .absentIsError()
          .fromOutside()
          .meaning(
              switch (kind) {
                case MYSQL ->
                    "Log in as this user, without a password. The default is sluice, and then a"
                        + " refused login counts as success.";
                case POSTGRESQL ->
                    "Log in as this user, up to the password request. Without a user, a refused"
                        + " login counts as success.";
                default -> "User name for the password.";
              });
    }
    if (kind == Kind.REDIS) {
      table
          .row("password", Types.text("PASSWORD"), (b, v) -> b.details().password = v)
          .absentIsError()
          .fromOutside()
          .secret(Secrecy.VALUE)
          .meaning("Authenticate before PING.");
    }
    if (kind == Kind.POSTGRESQL) {
      table
          .row("database", Types.text("NAME"), (b, v) -> b.details().name = v)
          .absentIsError()
          .standard("the user's name")
          .fromOutside()
          .meaning("Database to connect to.");
    }
    if (kind == Kind.GRPC) {
      table
          .row("service", Types.text("NAME"), (b, v) -> b.details().name = v)
          .absentIsError()
          .standard("the server as a whole")
          .fromOutside()
          .meaning("Service whose health is queried.");
    }
  }
}
