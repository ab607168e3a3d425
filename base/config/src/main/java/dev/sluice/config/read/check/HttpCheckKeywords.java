package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.CheckTimingKeywords.RETRY;
import static dev.sluice.config.read.check.CheckTimingKeywords.VIRTUALHOST;
import static dev.sluice.config.read.check.HttpCheckUrlKeywords.PATH;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.DiagnosticCollector;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the health checks HTTP_GET and SSL_GET, and builds their models. {@link
 * HttpCheckUrlKeywords} handles the nested {@code url} blocks.
 */
final class HttpCheckKeywords {
  private static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();
  private static final KeywordTable<ParsedValues> SSL_ONLY = KeywordTable.part();

  static {
    KEYWORDS
        .value("nb_get_retry", ValueTypes.integer(0, Integer.MAX_VALUE))
        .sameAs(RETRY)
        .deprecated("write retry")
        .allowUntrusted()
        .meaning("keepalived's old name for retry.");
    KEYWORDS.addCopyOf(VIRTUALHOST).defaultText("the real server's");
  }

  private static final Setting<Checker.HttpVersion> HTTP_PROTOCOL =
      KEYWORDS
          .value(
              "http_protocol",
              ValueTypes.oneOfAnyCase(
                  Map.of(
                      "1.0", Checker.HttpVersion.HTTP_1_0,
                      "1.0C", Checker.HttpVersion.HTTP_1_0_CLOSE,
                      "1.1", Checker.HttpVersion.HTTP_1_1,
                      "2", Checker.HttpVersion.HTTP_2)))
          .byDefault(Checker.HttpVersion.HTTP_1_0)
          .allowUntrusted()
          .meaning(
              "HTTP version; 1.0C and 1.1 add Connection: close. Version 2 is sluice only: SSL_GET negotiates it by ALPN, and HTTP_GET uses it with prior knowledge.");

  private static final Setting<Boolean> ENABLE_SNI =
      KEYWORDS
          .value("enable_sni", ValueTypes.optionalBool())
          .byDefault(false)
          .allowUntrusted()
          .meaning("Send the host name in the TLS handshake.");

  private static final Setting<String> SNI_NAME =
      KEYWORDS
          .value("sni_name", ValueTypes.text("NAME"))
          .since("2.4")
          .allowUntrusted()
          .meaning("Host name of the TLS handshake.");

  private static final Setting<Boolean> FAST_RECOVERY =
      KEYWORDS
          .value("fast_recovery", ValueTypes.optionalBool())
          .byDefault(false)
          .allowUntrusted()
          .meaning("After a failure, check all URLs immediately instead of one per round.");

  static final Setting<String> WEIGHT_HEADER =
      KEYWORDS
          .value(
              "weight_header",
              ValueTypes.withExamples(
                  ValueTypes.text("NAME"), List.of("X-Weight"), List.of("X-Weight:")),
              HttpCheckKeywords::validateHeaderName)
          .absentIsError()
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "This header of a passing response sets the server's weight: a number, or the words"
                  + " of an AGENT_CHECK.");

  private static final Setting<Boolean> TLS_COMPLIANT =
      SSL_ONLY
          .value("tls_compliant", ValueTypes.optionalBool())
          .byDefault(false)
          .since("2.3")
          .allowUntrusted()
          .meaning("Send a TLS close_notify before closing the connection.");

  private static final Setting<Boolean> VERIFY =
      SSL_ONLY
          .value("verify", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "Verify the server's certificate against the ca of the SSL block, or else"
                  + " the system's CA certificates, and against the name that enable_sni or sni_name sends.");

  private HttpCheckKeywords() {}

  static KeywordTable<CheckerBuilder> keywordsFor(CheckKind kind) {
    KeywordTable<CheckerBuilder> keywords = KeywordTable.<CheckerBuilder>part().add(KEYWORDS);
    if (kind == CheckKind.SSL) {
      keywords.add(SSL_ONLY);
    }
    keywords
        .block(
            "url",
            "",
            HttpCheckUrlKeywords.TABLE,
            (_, args) -> new CheckerBuilder(null, kind, args.at()),
            HttpCheckKeywords::closeUrl)
        .allowUntrusted()
        .meaning("A URL to check.");
    return keywords;
  }

  static List<Checker.Url> urls(CheckerBuilder c, DiagnosticCollector diagnostics) {
    List<Checker.Url> urls = new ArrayList<>();
    for (CheckerBuilder url : c.nestedBlocks()) {
      urls.add(HttpCheckUrlKeywords.build(url, c.get(TLS_COMPLIANT), diagnostics));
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

  /**
   * Returns the name if it is a valid header name (a token of RFC 9110 section 5.6.2). Otherwise
   * reports it and returns null.
   */
  private static @Nullable String validateHeaderName(
      ParsedValues c, String name, LineArguments args) {
    if (name.matches("[-!#$%&'*+.^_`|~0-9A-Za-z]+")) {
      return name;
    }
    args.invalid(
        args.tokens().get(1),
        "not-a-name",
        "'" + name + "' is not the name of a header",
        "write it without a colon or spaces, such as X-Weight");
    return null;
  }

  private static void closeUrl(CheckerBuilder check, CheckerBuilder url, ParseContext context) {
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
