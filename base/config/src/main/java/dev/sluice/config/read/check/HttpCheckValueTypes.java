package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parsers for the values in the {@code url} block of an HTTP health check: regular expressions, MD5
 * digests, status codes, methods, headers and JSON matches.
 */
final class HttpCheckValueTypes {
  private static final Pattern STATUS_CODE = Pattern.compile("[1-5][0-9][0-9]");

  private HttpCheckValueTypes() {}

  /** Returns the set of status codes from {@code from} to {@code to}, inclusive. */
  static BitSet codes(int from, int to) {
    var codes = new BitSet();
    codes.set(from, to + 1);
    return codes;
  }

  static final ValueType<String> REGEX =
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
        public @Nullable String read(LineArguments args) {
          ConfigToken word = args.require("a regular expression");
          ConfigToken more = args.peek();
          if (word == null || more == null) {
            return word == null ? null : word.text();
          }
          args.takeRemaining();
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

  static final ValueType<String> DIGEST =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "MD5";
        }

        @Override
        public @Nullable String read(LineArguments args) {
          ConfigToken word = args.require("32 hexadecimal digits");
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
        public List<String> validExamples() {
          return List.of("640205b7b0fc66c1ea91c463fac6334d");
        }

        @Override
        public List<String> invalidExamples() {
          return List.of("640205", "zz0205b7b0fc66c1ea91c463fac6334d");
        }
      };

  static final ValueType<BitSet> STATUS =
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
        public @Nullable BitSet read(LineArguments args) {
          if (!args.hasNext()) {
            return new BitSet();
          }
          BitSet codes = new BitSet();
          for (ConfigToken word : args.takeRemaining()) {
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

        @Override
        public String text(Object value) {
          BitSet range = (BitSet) value;
          return range.nextSetBit(0) + "-" + (range.length() - 1);
        }

        private @Nullable Long code(String text) {
          return STATUS_CODE.matcher(text).matches() ? Long.valueOf(text) : null;
        }

        @Override
        public List<String> validExamples() {
          return List.of("200", "200-299 404", "100", "599");
        }

        @Override
        public List<String> invalidExamples() {
          return List.of("99", "600", "ok");
        }
      };

  static final ValueType<String> METHOD =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "METHOD";
        }

        @Override
        public @Nullable String read(LineArguments args) {
          ConfigToken word = args.require("a method");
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
        public List<String> validExamples() {
          return List.of("GET", "HEAD", "POST");
        }

        @Override
        public List<String> invalidExamples() {
          return List.of("get", "1");
        }
      };

  static final ValueType<String> HEADER =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "\"NAME: VALUE\"";
        }

        @Override
        public @Nullable String read(LineArguments args) {
          ConfigToken word = args.require("a header");
          if (word == null) {
            return null;
          }
          // The name must be a token (RFC 9110 section 5.1). Control characters are rejected,
          // because a line break would begin another header.
          if (!word.text().matches("[!#$%&'*+.^_`|~0-9A-Za-z-]+:[^\\p{Cntrl}]*")) {
            args.invalid(
                word,
                "not-a-header",
                "the value of 'header' is not a valid header",
                "\"NAME: VALUE\", quoted");
            args.takeRemaining();
            return null;
          }
          return word.text();
        }

        @Override
        public List<String> validExamples() {
          return List.of("\"X-Check: 1\"", "Accept:text/plain");
        }

        @Override
        public List<String> invalidExamples() {
          return List.of("\"no header\"", ":x");
        }
      };

  static final ValueType<Checker.JsonMatch> JSON =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "PATH VALUE";
        }

        @Override
        public Checker.@Nullable JsonMatch read(LineArguments args) {
          ConfigToken path = args.require("a path into the JSON");
          if (path == null) {
            return null;
          }
          ConfigToken value = args.tolerant().require("the value");
          if (value == null) {
            return null;
          }
          return new Checker.JsonMatch(path.text(), value.text());
        }

        @Override
        public List<String> validExamples() {
          return List.of("$.status UP", "status \"all is well\"");
        }

        @Override
        public List<String> invalidExamples() {
          return List.of("$.status");
        }
      };
}
