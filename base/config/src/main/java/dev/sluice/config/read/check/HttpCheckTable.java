package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.check.CheckerBuilder.Kind;
import dev.sluice.config.read.check.CheckerBuilder.UrlBuilder;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Pcre2;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keywords of HTTP_GET and SSL_GET. */
final class HttpCheckTable {
  static final Block<UrlBuilder> URL = Block.named("url");

  private static final String OWN = "sluice";

  private HttpCheckTable() {}

  static void http(Block<CheckerBuilder> table, Kind kind) {
    table
        .row(
            "nb_get_retry",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.checkSettings().retry = v.intValue())
        .deprecated("write retry")
        .fromOutside()
        .meaning("Old name of retry.");
    CheckSettings.virtualHost(table, CheckerBuilder::checkSettings, "the real server's");
    table
        .row(
            "http_protocol",
            Types.oneOfAnyCase(
                new java.util.TreeMap<>(
                    Map.of(
                        "1.0", Checker.HttpVersion.HTTP_1_0,
                        "1.0C", Checker.HttpVersion.HTTP_1_0_CLOSE,
                        "1.1", Checker.HttpVersion.HTTP_1_1,
                        "2", Checker.HttpVersion.HTTP_2))),
            (b, v) -> b.details().httpVersion = v)
        .standard("1.0")
        .fromOutside()
        .meaning(
            "HTTP version; 1.0C and 1.1 add Connection: close. 2 is sluice's own: by ALPN in SSL_GET, with prior knowledge in HTTP_GET.");
    table
        .row("enable_sni", Types.optionalBool(), (b, v) -> b.details().sni = v)
        .standard("off")
        .fromOutside()
        .meaning("Send the host name in the TLS handshake.");
    table
        .row("sni_name", Types.text("NAME"), (b, v) -> b.details().sniName = v)
        .since("2.4")
        .fromOutside()
        .meaning("Host name of the TLS handshake.");
    table
        .row("fast_recovery", Types.optionalBool(), (b, v) -> b.details().fastRecovery = v)
        .standard("off")
        .fromOutside()
        .meaning("After a failure, check all URLs immediately instead of one per round.");
    if (kind == Kind.SSL) {
      table
          .row("tls_compliant", Types.optionalBool(), (b, v) -> b.details().tlsCompliant = v)
          .since("2.3")
          .standard("off")
          .fromOutside()
          .meaning("Require a clean TLS shutdown.");
      verify(table);
    }
    table
        .block(
            "url",
            "",
            URL,
            (b, args) -> new UrlBuilder(args.at()),
            (b, child, context) -> {
              if (child.path == null) {
                context
                    .diagnostics()
                    .error(
                        child.at,
                        "missing-path",
                        "the url block" + context.hasNo(child, "path"),
                        "it is left out",
                        "path /");
              } else {
                b.details().urls.add(child);
              }
            })
        .fromOutside()
        .meaning("A URL to check.");
  }

  static void url() {
    if (!URL.rows().isEmpty()) {
      return;
    }
    URL.row("path", Types.text("PATH"), (b, v) -> b.path = v)
        .fromOutside()
        .secret(Secrecy.QUERY)
        .meaning("The path to request. Required.");
    URL.row("digest", DIGEST, (b, v) -> b.digest = v).fromOutside().meaning("MD5 of the body.");
    URL.row(
            "status_code",
            STATUS,
            (b, v) -> {
              b.statusCodes.or(v);
            })
        .standard("200-299")
        .fromOutside()
        .meaning("Status codes that pass.");
    URL.row("virtualhost", Types.text("NAME"), (b, v) -> b.virtualHost = v)
        .standard("the checker's")
        .absentIsError()
        .fromOutside()
        .meaning("Host header.");
    URL.row("regex", REGEX, (b, v) -> b.regex = v)
        .fromOutside()
        .meaning("The response must match; as in keepalived, it starts with the status line.");
    URL.flag("regex_no_match", b -> b.regexNoMatch = true)
        .fromOutside()
        .meaning("The response must not match.");
    URL.rowAt(
            "regex_options",
            Types.text("OPTION …"),
            (b, v, a) -> {
              regexOption(b, a, a.words().get(1));
              a.rest().forEach(word -> regexOption(b, a, word));
            })
        .fromOutside()
        .meaning("PCRE2 options: caseless, multiline, dotall …");
    URL.row(
            "regex_min_offset",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.regexMinOffset = v.intValue())
        .standard("0")
        .fromOutside()
        .meaning("Earliest offset of the match, counted from the status line.");
    URL.row(
            "regex_max_offset",
            Types.longInteger(1, Integer.MAX_VALUE),
            (b, v) -> b.regexMaxOffset = v.intValue())
        .standard("unlimited")
        .fromOutside()
        .meaning("Latest offset at which the match may start, counted from the status line.");
    URL.rowAt("regex_stack", Types.text("START MAX"), (b, v, a) -> a.rest())
        .noEffect()
        .fromOutside()
        .meaning("PCRE2 stack sizes.");
    URL.row("tls_compliant", Types.optionalBool(), (b, v) -> b.tlsCompliant = v)
        .since("2.3")
        .standard("the checker's")
        .fromOutside()
        .meaning("Require a clean TLS shutdown.");
    request(URL);
  }

  private static void regexOption(UrlBuilder b, Args args, Word word) {
    if (Pcre2.OPTIONS.containsKey(word.text())) {
      b.regexOptions.add(word.text());
    } else {
      args.notYet(word, "the regex option " + word.text());
    }
  }

  /** The keyword {@code verify}, for SSL_GET. */
  private static void verify(Block<CheckerBuilder> table) {
    table
        .row("verify", Types.optionalBool(), (b, v) -> b.details().verify = v)
        .since(OWN)
        .standard("off")
        .fromOutside()
        .meaning(
            "Verify the server's certificate against the ca of the SSL block, or else"
                + " the system's CA certificates, and against the name that enable_sni or sni_name sends.");
  }

  /** The request, and further conditions for the answer. */
  private static void request(Block<UrlBuilder> table) {
    table
        .row("method", METHOD, (b, v) -> b.method = v)
        .since(OWN)
        .standard("GET")
        .fromOutside()
        .meaning("Method of the request.");
    table
        .row("header", HEADER, (b, v) -> b.headers.add(v))
        .since(OWN)
        .fromOutside()
        .secret(Secrecy.HEADER_VALUE)
        .meaning(
            "A request header, in quotes; may be repeated. Replaces a default header of"
                + " that name.");
    table
        .row("body", Types.text("TEXT"), (b, v) -> b.body = v)
        .since(OWN)
        .fromOutside()
        .secret(Secrecy.VALUE)
        .meaning("The request body.");
    table
        .row("contains", Types.text("TEXT"), (b, v) -> b.contains = v)
        .since(OWN)
        .fromOutside()
        .meaning("The first 256 kB of the response must contain this text.");
    table
        .row("json_match", JSON, (b, v) -> b.json = v)
        .since(OWN)
        .fromOutside()
        .meaning(
            "The response must be JSON with this value at this path, as in"
                + " $.checks[0].status UP.");
    table
        .row("redirects", Types.longInteger(0, 20), (b, v) -> b.redirects = v.intValue())
        .since(OWN)
        .standard("0")
        .fromOutside()
        .meaning("How many redirects are followed, always on the same real server.");
  }

  private static final ValueType<String> REGEX =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "REGEX";
        }

        @Override
        public boolean escaped() {
          return true;
        }

        @Override
        public @Nullable String read(Args args) {
          Word word = args.require("a regular expression");
          Word more = args.peek();
          if (word == null || more == null) {
            return word == null ? null : word.text();
          }
          args.rest();
          args.diagnostics()
              .lint(
                  more.at(),
                  "extra-words",
                  "put a regular expression with spaces in quotes",
                  "the url is checked without it, as by keepalived",
                  "regex \"" + word.line().text().substring(word.from()).replace("\"", "") + "\"");
          return null;
        }
      };

  private static final ValueType<String> DIGEST =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "MD5";
        }

        @Override
        public @Nullable String read(Args args) {
          Word word = args.require("32 hexadecimal digits");
          if (word == null) {
            return null;
          }
          if (!word.text().matches("[0-9a-fA-F]{32}")) {
            args.invalid(
                word,
                "not-a-digest",
                "'" + word.text() + "' is not an MD5",
                "32 hexadecimal digits are expected");
            return null;
          }
          return word.text().toLowerCase(Locale.ROOT);
        }

        @Override
        public List<String> accepted() {
          return List.of("640205b7b0fc66c1ea91c463fac6334d");
        }

        @Override
        public List<String> refused() {
          return List.of("640205", "zz0205b7b0fc66c1ea91c463fac6334d");
        }
      };

  private static final ValueType<BitSet> STATUS =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "[CODE|FROM-TO …]";
        }

        @Override
        public boolean required() {
          return false;
        }

        @Override
        public @Nullable BitSet read(Args args) {
          if (!args.hasNext()) {
            return new BitSet();
          }
          BitSet codes = new BitSet();
          for (Word word : args.rest()) {
            String[] ends = word.text().split("-", 2);
            Long from = code(ends[0]);
            Long to = ends.length == 1 ? from : code(ends[1]);
            if (from != null && to != null && from <= to) {
              codes.set(from.intValue(), to.intValue() + 1);
            } else {
              args.invalid(
                  word,
                  "out-of-range",
                  "'" + word.text() + "' is not a status code",
                  "a code from 100 to 599, or FROM-TO");
            }
          }
          return codes;
        }

        private @Nullable Long code(String text) {
          return text.matches("[1-5][0-9][0-9]") ? Long.valueOf(text) : null;
        }

        @Override
        public List<String> accepted() {
          return List.of("200", "200-299 404", "100", "599");
        }

        @Override
        public List<String> refused() {
          return List.of("99", "600", "ok");
        }
      };

  private static final ValueType<String> METHOD =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "METHOD";
        }

        @Override
        public @Nullable String read(Args args) {
          Word word = args.require("a method");
          if (word != null && !word.text().matches("[A-Z]{1,20}")) {
            args.invalid(
                word,
                "not-a-method",
                "'" + word.text() + "' is not a method",
                "HEAD, POST, OPTIONS …");
            return null;
          }
          return word == null ? null : word.text();
        }

        @Override
        public List<String> accepted() {
          return List.of("GET", "HEAD", "POST");
        }

        @Override
        public List<String> refused() {
          return List.of("get", "1");
        }
      };

  private static final ValueType<String> HEADER =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "\"NAME: VALUE\"";
        }

        @Override
        public @Nullable String read(Args args) {
          Word word = args.require("a header");
          if (word == null) {
            return null;
          }
          // RFC 9110 section 5.1: a name is a token; a line end would begin another header.
          if (!word.text().matches("[!#$%&'*+.^_`|~0-9A-Za-z-]+:[^\\p{Cntrl}]*")) {
            args.invalid(
                word,
                "not-a-header",
                "the value of 'header' is not a valid header",
                "\"NAME: VALUE\", quoted");
            args.rest();
            return null;
          }
          return word.text();
        }

        @Override
        public List<String> accepted() {
          return List.of("\"X-Check: 1\"", "Accept:text/plain");
        }

        @Override
        public List<String> refused() {
          return List.of("\"no header\"", ":x");
        }
      };

  private static final ValueType<Checker.JsonMatch> JSON =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "PATH VALUE";
        }

        @Override
        public Checker.@Nullable JsonMatch read(Args args) {
          Word path = args.require("a path into the JSON");
          if (path == null) {
            return null;
          }
          Word value = args.tolerant().require("the value");
          if (value == null) {
            return null;
          }
          return new Checker.JsonMatch(path.text(), value.text());
        }

        @Override
        public List<String> accepted() {
          return List.of("$.status UP", "status \"all is well\"");
        }

        @Override
        public List<String> refused() {
          return List.of("$.status");
        }
      };
}
