package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the health checks that perform an application's handshake, and builds
 * their models. These are the checks for SMTP, MySQL, PostgreSQL, Redis, LDAP, memcached, SSH and
 * gRPC.
 */
final class HandshakeCheckKeywords {
  static final KeywordTable<CheckerBuilder> SMTP = KeywordTable.part();

  /**
   * All keywords of the checks other than SMTP. {@link #keywordsFor} selects those that apply to
   * one kind of check.
   */
  private static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<String> HELO_NAME =
      SMTP.value("helo_name", ValueTypes.text("NAME"))
          .byDefault("smtpchecker.keepalived.org")
          .absentIsError()
          .allowUntrusted()
          .meaning("Name to send in HELO.");

  static {
    SMTP.block(
            "host",
            "",
            KeywordTable.<CheckerBuilder>named("host").add(CheckConnectionKeywords.KEYWORDS),
            (c, args) -> new CheckerBuilder(c, CheckKind.SMTP, args.at()),
            (c, host, _) -> c.add(host))
        .allowUntrusted()
        .meaning("Another address to connect to; deprecated.");
  }

  private static final Setting<Boolean> TLS =
      KEYWORDS
          .value("tls", ValueTypes.optionalBool())
          .byDefault(false)
          .allowUntrusted()
          .meaning(
              "Use TLS from the first byte, with the client certificate of the SSL block; the server's certificate is not verified.");

  private static final Setting<String> TLS_NAME =
      KEYWORDS
          .value("server_name", ValueTypes.text("NAME"))
          .absentIsError()
          .allowUntrusted()
          .meaning("Host name of the TLS handshake.");

  static final Setting<String> LOGIN =
      KEYWORDS
          .value("user", ValueTypes.text("NAME"))
          .absentIsError()
          .allowUntrusted()
          .meaning("User name for the password.");

  private static final Setting<String> PASSWORD =
      KEYWORDS
          .value("password", ValueTypes.text("PASSWORD"))
          .absentIsError()
          .allowUntrusted()
          .secret(Secrecy.VALUE)
          .meaning("Authenticate before PING.");

  private static final Setting<String> DATABASE =
      KEYWORDS
          .value("database", ValueTypes.text("NAME"))
          .defaultText("the user's name")
          .absentIsError()
          .allowUntrusted()
          .meaning("Database to connect to.");

  private static final Setting<String> GRPC_SERVICE =
      KEYWORDS
          .value("service", ValueTypes.text("NAME"))
          .defaultText("the server as a whole")
          .absentIsError()
          .allowUntrusted()
          .meaning("Service whose health is queried.");

  private HandshakeCheckKeywords() {}

  /**
   * Returns the keywords of a kind of check, without the shared ones for the connection and the
   * timing.
   */
  static KeywordTable<ParsedValues> keywordsFor(CheckKind kind) {
    KeywordTable<ParsedValues> keywords = KeywordTable.part();
    if (kind == CheckKind.REDIS || kind == CheckKind.LDAP || kind == CheckKind.MEMCACHED) {
      keywords.addCopyOf(TLS);
      keywords.addCopyOf(TLS_NAME);
    }
    if (kind == CheckKind.REDIS) {
      keywords.addCopyOf(LOGIN);
      keywords.addCopyOf(PASSWORD);
    }
    if (kind == CheckKind.MYSQL) {
      keywords
          .addCopyOf(LOGIN)
          .meaning(
              "Log in as this user, without a password. The default is sluice, and then a"
                  + " refused login counts as success.");
    }
    if (kind == CheckKind.POSTGRESQL) {
      keywords
          .addCopyOf(LOGIN)
          .meaning(
              "Log in as this user, up to the password request. Without a user, a refused"
                  + " login counts as success.");
      keywords.addCopyOf(DATABASE);
    }
    if (kind == CheckKind.GRPC) {
      keywords.addCopyOf(TLS);
      keywords.addCopyOf(TLS_NAME).meaning("Host name of the request and of the TLS handshake.");
      keywords.addCopyOf(GRPC_SERVICE);
    }
    return keywords;
  }

  static Checker smtp(ParsedValues c, List<Checker.Connection> hosts, Checker.Pace pace) {
    return new Checker.Smtp(hosts, c.get(HELO_NAME), pace);
  }

  static Checker buildHandshakeCheck(
      CheckerBuilder c,
      Checker.Connection connection,
      Checker.Pace pace,
      @Nullable ClientCertificate certificate) {
    Checker.Application application = Objects.requireNonNull(c.kind.application);
    return new Checker.Greeting(
        application,
        connection,
        c.get(TLS),
        c.find(TLS_NAME),
        c.find(LOGIN),
        c.find(PASSWORD),
        c.find(c.kind == CheckKind.GRPC ? GRPC_SERVICE : DATABASE),
        pace,
        c.get(TLS) || application.negotiatesTls() ? certificate : null);
  }
}
