package dev.sluice.config.read.check;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.Regex;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Pcre2;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code url}: a request of HTTP_GET or SSL_GET, and the conditions for its answer. */
final class UrlKeywords {
  static final Block<CheckerBuilder> TABLE = Block.named("url");

  static final Setting<String> PATH =
      TABLE
          .value("path", Types.text("PATH"))
          .fromOutside()
          .secret(Secrecy.QUERY)
          .meaning("The path to request. Required.");

  private static final Setting<String> DIGEST =
      TABLE.value("digest", HttpTypes.DIGEST).fromOutside().meaning("MD5 of the body.");

  private static final Setting<BitSet> STATUS_CODE =
      TABLE
          .value("status_code", HttpTypes.STATUS)
          .byDefault(HttpTypes.codes(200, 299))
          .fromOutside()
          .meaning("Status codes that pass.");

  private static final Setting<String> URL_VIRTUALHOST =
      TABLE
          .value("virtualhost", Types.text("NAME"))
          .standard("the checker's")
          .absentIsError()
          .fromOutside()
          .meaning("Host header.");

  private static final Setting<String> REGEX =
      TABLE
          .value("regex", HttpTypes.REGEX)
          .fromOutside()
          .meaning("The response must match; as in keepalived, it starts with the status line.");

  private static final Setting<Boolean> REGEX_NO_MATCH =
      TABLE.flag("regex_no_match").fromOutside().meaning("The response must not match.");

  private static final Setting<List<String>> REGEX_OPTIONS =
      TABLE
          .value("regex_options", Types.word("OPTION …"), UrlKeywords::regexOptions)
          .fromOutside()
          .meaning("PCRE2 options: caseless, multiline, dotall …");

  private static final Setting<Integer> REGEX_MIN_OFFSET =
      TABLE
          .value("regex_min_offset", Types.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .fromOutside()
          .meaning("Earliest offset of the match, counted from the status line.");

  private static final Setting<Integer> REGEX_MAX_OFFSET =
      TABLE
          .value("regex_max_offset", Types.integer(1, Integer.MAX_VALUE))
          .byDefault(Integer.MAX_VALUE)
          .standard("unlimited")
          .fromOutside()
          .meaning("Latest offset at which the match may start, counted from the status line.");

  static {
    TABLE
        .value("regex_stack", Types.text("START MAX"), (_, _, args) -> args.rest())
        .noEffect()
        .fromOutside()
        .meaning("PCRE2 stack sizes; sluice has its own limits for a search.");
  }

  private static final Setting<Boolean> URL_TLS_COMPLIANT =
      TABLE
          .value("tls_compliant", Types.optionalBool())
          .byDefault(false)
          .standard("the checker's")
          .since("2.3")
          .fromOutside()
          .meaning("Require a clean TLS shutdown.");

  private static final Setting<String> METHOD =
      TABLE
          .value("method", HttpTypes.METHOD)
          .byDefault("GET")
          .since("sluice")
          .fromOutside()
          .meaning("Method of the request.");

  private static final Setting<String> HEADER =
      TABLE
          .value("header", HttpTypes.HEADER)
          .since("sluice")
          .fromOutside()
          .secret(Secrecy.HEADER_VALUE)
          .meaning(
              "A request header, in quotes; may be repeated. Replaces a default header of"
                  + " that name.");

  private static final Setting<String> BODY =
      TABLE
          .value("body", Types.text("TEXT"))
          .since("sluice")
          .fromOutside()
          .secret(Secrecy.VALUE)
          .meaning("The request body.");

  private static final Setting<String> CONTAINS =
      TABLE
          .value("contains", Types.text("TEXT"))
          .since("sluice")
          .fromOutside()
          .meaning("The first 256 kB of the response must contain this text.");

  private static final Setting<Checker.JsonMatch> JSON_MATCH =
      TABLE
          .value("json_match", HttpTypes.JSON)
          .since("sluice")
          .fromOutside()
          .meaning(
              "The response must be JSON with this value at this path, as in"
                  + " $.checks[0].status UP.");

  private static final Setting<Integer> REDIRECTS =
      TABLE
          .value("redirects", Types.integer(0, 20))
          .byDefault(0)
          .since("sluice")
          .fromOutside()
          .meaning("How many redirects are followed, always on the same real server.");

  /** What keepalived asks. */
  private static final Checker.Ask PLAIN = ask(new Values(null));

  private UrlKeywords() {}

  /**
   * A URL that has a path.
   *
   * @param tlsCompliant what its check says
   */
  static Checker.Url build(CheckerBuilder url, boolean tlsCompliant, Diagnostics diagnostics) {
    var codes = new BitSet();
    url.all(STATUS_CODE).forEach(codes::or);
    Checker.Ask ask = ask(url);
    return new Checker.Url(
        url.get(PATH),
        url.find(DIGEST),
        codes.isEmpty() ? STATUS_CODE.requireDefault() : codes,
        url.find(URL_VIRTUALHOST),
        regex(url, diagnostics),
        url.get(URL_TLS_COMPLIANT) || tlsCompliant,
        ask.equals(PLAIN) ? null : ask);
  }

  private static Checker.Ask ask(Values url) {
    return new Checker.Ask(
        url.get(METHOD),
        url.all(HEADER),
        url.find(BODY),
        url.find(CONTAINS),
        url.find(JSON_MATCH),
        url.get(REDIRECTS));
  }

  private static @Nullable Regex regex(CheckerBuilder url, Diagnostics diagnostics) {
    String pattern = url.find(REGEX);
    if (pattern == null) {
      return null;
    }
    List<String> options = url.concat(REGEX_OPTIONS);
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

  private static List<String> regexOptions(Values url, Word first, Args args) {
    List<String> options = new ArrayList<>();
    for (Word word = first; word != null; word = args.poll()) {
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
