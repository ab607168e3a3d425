package dev.sluice.config.read.check;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.Regex;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Pcre2;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code url} block of HTTP_GET and SSL_GET, and builds its model. The
 * block describes one request and the conditions that its response must meet.
 */
final class HttpCheckUrlKeywords {
  static final KeywordTable<CheckerBuilder> TABLE = KeywordTable.named("url");

  static final Setting<String> PATH =
      TABLE
          .value("path", ValueTypes.text("PATH"))
          .allowUntrusted()
          .secret(Secrecy.QUERY)
          .meaning("The path to request. Required.");

  private static final Setting<String> DIGEST =
      TABLE
          .value("digest", HttpCheckValueTypes.DIGEST)
          .allowUntrusted()
          .meaning("The MD5 digest that the response body must have.");

  private static final Setting<BitSet> STATUS_CODE =
      TABLE
          .value("status_code", HttpCheckValueTypes.STATUS)
          .byDefault(HttpCheckValueTypes.codes(200, 299))
          .allowUntrusted()
          .meaning("Status codes that pass.");

  private static final Setting<String> URL_VIRTUALHOST =
      TABLE
          .value("virtualhost", ValueTypes.text("NAME"))
          .defaultText("the checker's")
          .absentIsError()
          .allowUntrusted()
          .meaning("Host header of the request.");

  private static final Setting<String> REGEX =
      TABLE
          .value("regex", HttpCheckValueTypes.REGEX)
          .allowUntrusted()
          .meaning("The response must match; as in keepalived, it starts with the status line.");

  private static final Setting<Boolean> REGEX_NO_MATCH =
      TABLE.flag("regex_no_match").allowUntrusted().meaning("The response must not match regex.");

  private static final Setting<List<String>> REGEX_OPTIONS =
      TABLE
          .value("regex_options", ValueTypes.token("OPTION …"), HttpCheckUrlKeywords::regexOptions)
          .allowUntrusted()
          .meaning("PCRE2 options: caseless, multiline, dotall …");

  private static final Setting<Integer> REGEX_MIN_OFFSET =
      TABLE
          .value("regex_min_offset", ValueTypes.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .allowUntrusted()
          .meaning("Earliest offset of the match, counted from the status line.");

  private static final Setting<Integer> REGEX_MAX_OFFSET =
      TABLE
          .value("regex_max_offset", ValueTypes.integer(1, Integer.MAX_VALUE))
          .byDefault(Integer.MAX_VALUE)
          .defaultText("unlimited")
          .allowUntrusted()
          .meaning("Latest offset at which the match may start, counted from the status line.");

  static {
    TABLE
        .value("regex_stack", ValueTypes.text("START MAX"), (_, _, args) -> args.takeRemaining())
        .noEffect()
        .allowUntrusted()
        .meaning("PCRE2 stack sizes; sluice has its own limits for a search.");
  }

  private static final Setting<Boolean> URL_TLS_COMPLIANT =
      TABLE
          .value("tls_compliant", ValueTypes.optionalBool())
          .byDefault(false)
          .defaultText("the checker's")
          .since("2.3")
          .allowUntrusted()
          .meaning("Send a TLS close_notify before closing the connection.");

  private static final Setting<String> METHOD =
      TABLE
          .value("method", HttpCheckValueTypes.METHOD)
          .byDefault("GET")
          .since("sluice")
          .allowUntrusted()
          .meaning("Method of the request.");

  private static final Setting<String> HEADER =
      TABLE
          .value("header", HttpCheckValueTypes.HEADER)
          .since("sluice")
          .allowUntrusted()
          .secret(Secrecy.HEADER_VALUE)
          .meaning(
              "A request header, in quotes; may be repeated. Replaces a default header of"
                  + " that name.");

  private static final Setting<String> BODY =
      TABLE
          .value("body", ValueTypes.text("TEXT"))
          .since("sluice")
          .allowUntrusted()
          .secret(Secrecy.VALUE)
          .meaning("The request body.");

  private static final Setting<String> CONTAINS =
      TABLE
          .value("contains", ValueTypes.text("TEXT"))
          .since("sluice")
          .allowUntrusted()
          .meaning("The first 256 kB of the response must contain this text.");

  private static final Setting<Checker.JsonMatch> JSON_MATCH =
      TABLE
          .value("json_match", HttpCheckValueTypes.JSON)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "The response must be JSON with this value at this path, as in"
                  + " $.checks[0].status UP.");

  private static final Setting<Integer> REDIRECTS =
      TABLE
          .value("redirects", ValueTypes.integer(0, 20))
          .byDefault(0)
          .since("sluice")
          .allowUntrusted()
          .meaning("How many redirects are followed, always on the same real server.");

  /**
   * The request options of a URL without sluice's own keywords, which is the request that
   * keepalived sends.
   */
  private static final Checker.Ask DEFAULT_OPTIONS = buildRequestOptions(new ParsedValues(null));

  private HttpCheckUrlKeywords() {}

  /**
   * Builds the model of a {@code url} block that has a path.
   *
   * @param tlsCompliant the value of {@code tls_compliant} in the enclosing check
   */
  static Checker.Url build(
      CheckerBuilder url, boolean tlsCompliant, DiagnosticCollector diagnostics) {
    var codes = new BitSet();
    url.all(STATUS_CODE).forEach(codes::or);
    Checker.Ask options = buildRequestOptions(url);
    return new Checker.Url(
        url.get(PATH),
        url.find(DIGEST),
        codes.isEmpty() ? STATUS_CODE.requireDefault() : codes,
        url.find(URL_VIRTUALHOST),
        regex(url, diagnostics),
        url.get(URL_TLS_COMPLIANT) || tlsCompliant,
        options.equals(DEFAULT_OPTIONS) ? null : options);
  }

  private static Checker.Ask buildRequestOptions(ParsedValues url) {
    return new Checker.Ask(
        url.get(METHOD),
        url.all(HEADER),
        url.find(BODY),
        url.find(CONTAINS),
        url.find(JSON_MATCH),
        url.get(REDIRECTS));
  }

  private static @Nullable Regex regex(CheckerBuilder url, DiagnosticCollector diagnostics) {
    String pattern = url.find(REGEX);
    if (pattern == null) {
      return null;
    }
    List<String> options = url.concat(REGEX_OPTIONS);
    // Search an empty input, only to find out whether the pattern compiles.
    if (Pcre2.search(pattern, options, new byte[0], 1)
        instanceof Pcre2.Result.Unusable(String reason)) {
      diagnostics.error(
          url.at,
          LoadResult.INVALID_REGEX,
          "the regex '" + pattern + "' cannot be used: " + reason,
          "the check fails each time",
          "a regular expression of PCRE2, as 'grep -P' accepts it");
    }
    return new Regex(
        pattern,
        options,
        url.get(REGEX_NO_MATCH),
        url.get(REGEX_MIN_OFFSET),
        url.get(REGEX_MAX_OFFSET));
  }

  private static List<String> regexOptions(
      ParsedValues url, ConfigToken first, LineArguments args) {
    List<String> options = new ArrayList<>();
    for (ConfigToken word = first; word != null; word = args.poll()) {
      if (Pcre2.OPTIONS.containsKey(word.text())) {
        options.add(word.text());
      } else {
        args.context()
            .noEffect(
                word.at(),
                "the regex option '" + word.text() + "'",
                "keepalived does not know it either: correct or remove it");
      }
    }
    return options;
  }
}
