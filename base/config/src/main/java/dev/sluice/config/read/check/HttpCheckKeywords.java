package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.PaceKeywords.RETRY;
import static dev.sluice.config.read.check.PaceKeywords.VIRTUALHOST;
import static dev.sluice.config.read.check.UrlKeywords.PATH;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keywords of HTTP_GET and SSL_GET. */
final class HttpCheckKeywords {
  private static final Block<Values> ROWS = Block.part();
  private static final Block<Values> SSL_ONLY = Block.part();

  static {
    ROWS.value("nb_get_retry", Types.integer(0, Integer.MAX_VALUE))
        .sameAs(RETRY)
        .deprecated("write retry")
        .fromOutside()
        .meaning("Old name of retry.");
    ROWS.again(VIRTUALHOST).standard("the real server's");
  }

  private static final Setting<Checker.HttpVersion> HTTP_PROTOCOL =
      ROWS.value(
              "http_protocol",
              Types.oneOfAnyCase(
                  Map.of(
                      "1.0", Checker.HttpVersion.HTTP_1_0,
                      "1.0C", Checker.HttpVersion.HTTP_1_0_CLOSE,
                      "1.1", Checker.HttpVersion.HTTP_1_1,
                      "2", Checker.HttpVersion.HTTP_2)))
          .byDefault(Checker.HttpVersion.HTTP_1_0)
          .fromOutside()
          .meaning(
              "HTTP version; 1.0C and 1.1 add Connection: close. Version 2 is sluice only: SSL_GET negotiates it by ALPN, and HTTP_GET uses it with prior knowledge.");

  private static final Setting<Boolean> ENABLE_SNI =
      ROWS.value("enable_sni", Types.optionalBool())
          .byDefault(false)
          .fromOutside()
          .meaning("Send the host name in the TLS handshake.");

  private static final Setting<String> SNI_NAME =
      ROWS.value("sni_name", Types.text("NAME"))
          .since("2.4")
          .fromOutside()
          .meaning("Host name of the TLS handshake.");

  private static final Setting<Boolean> FAST_RECOVERY =
      ROWS.value("fast_recovery", Types.optionalBool())
          .byDefault(false)
          .fromOutside()
          .meaning("After a failure, check all URLs immediately instead of one per round.");

  static final Setting<String> WEIGHT_HEADER =
      ROWS.value(
              "weight_header",
              Types.samples(Types.text("NAME"), List.of("X-Weight"), List.of("X-Weight:")),
              HttpCheckKeywords::headerName)
          .absentIsError()
          .since("sluice")
          .fromOutside()
          .meaning(
              "This header of a passing response sets the server's weight: a number, or the words"
                  + " of an AGENT_CHECK.");

  private static final Setting<Boolean> TLS_COMPLIANT =
      SSL_ONLY
          .value("tls_compliant", Types.optionalBool())
          .byDefault(false)
          .since("2.3")
          .fromOutside()
          .meaning("Require a clean TLS shutdown.");

  private static final Setting<Boolean> VERIFY =
      SSL_ONLY
          .value("verify", Types.optionalBool())
          .byDefault(false)
          .since("sluice")
          .fromOutside()
          .meaning(
              "Verify the server's certificate against the ca of the SSL block, or else"
                  + " the system's CA certificates, and against the name that enable_sni or sni_name sends.");

  private HttpCheckKeywords() {}

  static Block<CheckerBuilder> rows(CheckKind kind) {
    Block<CheckerBuilder> rows = Block.<CheckerBuilder>part().add(ROWS);
    if (kind == CheckKind.SSL) {
      rows.add(SSL_ONLY);
    }
    rows.block(
            "url",
            "",
            UrlKeywords.TABLE,
            (_, args) -> new CheckerBuilder(null, kind, args.at()),
            HttpCheckKeywords::closeUrl)
        .fromOutside()
        .meaning("A URL to check.");
    return rows;
  }

  static List<Checker.Url> urls(CheckerBuilder c, Diagnostics diagnostics) {
    List<Checker.Url> urls = new ArrayList<>();
    for (CheckerBuilder url : c.parts()) {
      urls.add(UrlKeywords.build(url, c.get(TLS_COMPLIANT), diagnostics));
    }
    return urls;
  }

  static Checker build(
      CheckerBuilder c,
      List<Checker.Url> urls,
      Checker.Connection connection,
      Checker.Pace pace,
      @Nullable ClientCertificate certificate) {
    Checker.Tls tls =
        c.kind == CheckKind.SSL
            ? new Checker.Tls(
                c.get(ENABLE_SNI) || c.has(SNI_NAME), c.find(SNI_NAME), certificate, c.get(VERIFY))
            : null;
    return new Checker.Http(
        connection,
        pace,
        tls,
        c.find(VIRTUALHOST),
        c.get(HTTP_PROTOCOL),
        c.get(FAST_RECOVERY),
        urls,
        c.find(WEIGHT_HEADER));
  }

  /** A token of RFC 9110 section 5.6.2. */
  private static @Nullable String headerName(Values c, String name, Args args) {
    if (name.matches("[-!#$%&'*+.^_`|~0-9A-Za-z]+")) {
      return name;
    }
    args.invalid(
        args.words().get(1),
        "not-a-name",
        "'" + name + "' is not the name of a header",
        "write it without a colon or spaces, such as X-Weight");
    return null;
  }

  private static void closeUrl(CheckerBuilder check, CheckerBuilder url, Context context) {
    if (url.has(PATH)) {
      check.add(url);
    } else {
      context
          .diagnostics()
          .error(
              url.at,
              "missing-path",
              "the url block" + context.hasNo(url, "path"),
              "it is left out",
              "path /");
    }
  }
}
