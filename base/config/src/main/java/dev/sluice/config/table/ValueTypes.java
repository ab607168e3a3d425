package dev.sluice.config.table;

import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.SpellingSuggestions;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Factory methods for the {@link ValueType}s that the keyword tables use: flags, numbers,
 * durations, text, choices, addresses, weights and commands.
 */
public final class ValueTypes {
  private ValueTypes() {}

  private record Flag<T>(T value) implements ValueType<T> {
    @Override
    public String syntax() {
      return "";
    }

    @Override
    public boolean required() {
      return false;
    }

    @Override
    public T read(LineArguments args) {
      return value;
    }

    @Override
    public String text(Object any) {
      return "";
    }

    @Override
    public List<String> validExamples() {
      return List.of("");
    }
  }

  /** Returns the type of a keyword without arguments, whose presence means true. */
  public static ValueType<Boolean> flag() {
    return flag(true);
  }

  /** Returns the type of a keyword without arguments, whose presence means the given value. */
  public static <T> ValueType<T> flag(T value) {
    return new Flag<>(value);
  }

  private record Bool() implements ValueType<Boolean> {
    @Override
    public String syntax() {
      return "[on|off]";
    }

    @Override
    public boolean required() {
      return false;
    }

    @Override
    public @Nullable Boolean read(LineArguments args) {
      ConfigToken token = args.poll();
      if (token == null) {
        return true;
      }
      return switch (token.text()) {
        case "true", "on", "yes" -> true;
        case "false", "off", "no" -> false;
        default -> {
          args.invalid(
              token,
              "not-a-boolean",
              "'" + token.text() + "' is neither on nor off",
              "write true, on, yes, or false, off, no, in lower case");
          yield null;
        }
      };
    }

    @Override
    public List<String> validExamples() {
      return List.of("true", "on", "yes", "false", "off", "no");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("maybe", "TRUE", "1");
    }

    @Override
    public List<String> choices() {
      return List.of("on", "off");
    }
  }

  /** Returns a boolean type whose argument may be omitted, which means true. */
  public static ValueType<Boolean> optionalBool() {
    return new Bool();
  }

  private record Int(long min, long max, boolean exact) implements ValueType<Long> {
    @Override
    public String syntax() {
      return min + ".." + max;
    }

    @Override
    public @Nullable Long read(LineArguments args) {
      ConfigToken token = args.poll();
      if (token == null) {
        args.missing("a number " + syntax());
        return null;
      }
      return exact ? strictInteger(args, token, min, max) : integer(args, token, min, max);
    }

    @Override
    public List<String> validExamples() {
      return List.of(Long.toString(min), Long.toString(max));
    }

    @Override
    public List<String> invalidExamples() {
      return List.of(Long.toString(min - 1), Long.toString(max + 1), "x", "0x11");
    }
  }

  /** A whole number within bounds. */
  public static ValueType<Integer> integer(int min, int max) {
    return new ValueTypeDecorator.Narrowed(longInteger(min, max));
  }

  /** One or more whole numbers within bounds. */
  public static ValueType<List<Integer>> integers(int min, int max) {
    return new ValueTypeDecorator.Numbers(integer(min, max));
  }

  /** Returns an integer type for bounds that exceed an int. */
  public static ValueType<Long> longInteger(long min, long max) {
    return new Int(min, max, false);
  }

  /**
   * Returns a strict integer type for values that decide VRRP elections. As in keepalived, {@code
   * 100;} is rejected instead of being read as 100.
   */
  public static ValueType<Integer> strictRange(int min, int max) {
    return new ValueTypeDecorator.Narrowed(new Int(min, max, true));
  }

  private record FromOne(String consequence, String remedy) implements ValueType<Integer> {
    @Override
    public String syntax() {
      return "1.." + Integer.MAX_VALUE;
    }

    @Override
    public @Nullable Integer read(LineArguments args) {
      ConfigToken token = args.poll();
      if (token == null) {
        args.missing("a number " + syntax());
        return null;
      }
      Long value = integer(args, token, 0, Integer.MAX_VALUE);
      if (value != null && value == 0) {
        args.diagnostics()
            .warning(
                token.at(), "zero", args.subject() + ": 0 is less than one", consequence, remedy);
      }
      return value == null ? null : value.intValue();
    }

    @Override
    public List<String> validExamples() {
      return List.of("1", Integer.toString(Integer.MAX_VALUE));
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("0", "-1", "2147483648", "x");
    }
  }

  /**
   * Returns a type for positive integers that accepts 0 with a warning, as keepalived does.
   *
   * @param consequence the effect of 0, for the warning
   */
  public static ValueType<Integer> fromOne(String consequence, String remedy) {
    return new FromOne(consequence, remedy);
  }

  private static final Pattern LEADING_NUMBER =
      Pattern.compile("([+-]?\\d{1,18})(?:\\.\\d*)?[^\\p{Alnum}]*");

  /**
   * Returns the integer at the start of a text in which only decimals or punctuation follow, or
   * null for any other text. An example is {@code 80;}, written out of habit from other languages.
   */
  public static @Nullable Long leadingNumber(String text) {
    Matcher number = LEADING_NUMBER.matcher(text);
    return number.matches() ? Long.valueOf(number.group(1)) : null;
  }

  /**
   * Parses a decimal integer. If the token is not a number or is out of bounds, this reports an
   * error and returns null. A number followed by punctuation is reported but still used, because
   * keepalived runs with it.
   */
  public static @Nullable Long integer(LineArguments args, ConfigToken token, long min, long max) {
    Long begun = isNumber(token.text()) ? null : leadingNumber(token.text());
    if (begun == null || begun < min || begun > max) {
      return strictInteger(args, token, min, max);
    }
    args.diagnostics()
        .error(
            token.at(),
            "not-a-number",
            "'" + token.text() + "' is not a whole number",
            begun + " is used",
            token.text().matches("\\d{1,3}\\.\\d{3}")
                ? "write "
                    + token.text().replace(".", "")
                    + " or "
                    + begun
                    + ", without a separator"
                : "write " + begun);
    return begun;
  }

  private static @Nullable Long strictInteger(
      LineArguments args, ConfigToken token, long min, long max) {
    Long value = parse(token.text());
    if (value == null) {
      args.invalid(
          token,
          "not-a-number",
          "'" + token.text() + "' is not a whole number",
          token.text().startsWith("$")
              ? "nothing is defined under this name: $NAME=value, before this line"
              : "a number from " + min + " to " + max + " is expected");
      return null;
    }
    if (value < min || value > max) {
      args.invalid(
          token,
          "out-of-range",
          args.subject() + ": " + token.text() + " is outside " + min + ".." + max,
          "a number from " + min + " to " + max + " is expected");
      return null;
    }
    return value;
  }

  static @Nullable Long parse(String written) {
    String text = written.stripLeading();
    int i = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
    if (i >= text.length() || text.length() > 20) {
      return null;
    }
    for (int k = i; k < text.length(); k++) {
      if (text.charAt(k) < '0' || text.charAt(k) > '9') {
        return null;
      }
    }
    try {
      return Long.valueOf(text);
    } catch (NumberFormatException e) {
      return Long.MAX_VALUE;
    }
  }

  /** Returns a type for seconds with up to six decimals, up to keepalived's maximum. */
  public static ValueType<Duration> seconds() {
    return DurationValueType.seconds("0", DurationValueType.MAX_UINT32_MICROS);
  }

  /** Returns a type for seconds from the given minimum up to a year. */
  public static ValueType<Duration> secondsUpToAYear(String min) {
    return DurationValueType.seconds(min, DurationValueType.YEAR_MICROS);
  }

  /** A time in seconds within bounds. */
  public static ValueType<Duration> seconds(String min, String max) {
    return DurationValueType.seconds(min, DurationValueType.micros(max));
  }

  /**
   * Returns a strict duration type for values on which routers must agree. As in keepalived, {@code
   * 3s} is rejected instead of being read as 3.
   */
  public static ValueType<Duration> exactSeconds(String min, String max) {
    return new DurationValueType(
        DurationValueType.micros(min), DurationValueType.micros(max), 6, 6, true);
  }

  /** Returns a type for seconds from the given minimum up to keepalived's maximum. */
  public static ValueType<Duration> secondsFrom(String min) {
    return DurationValueType.seconds(min, DurationValueType.MAX_UINT32_MICROS);
  }

  /** A time in milliseconds within bounds. */
  public static ValueType<Duration> milliseconds(long min, long max) {
    return new DurationValueType(min * 1000, max * 1000, 3, 3, false);
  }

  /** A time in microseconds within bounds. */
  public static ValueType<Duration> microseconds(long min, long max) {
    return new DurationValueType(min, max, 0, 0, false);
  }

  private record Text(String what, int maxLength) implements ValueType<String> {
    @Override
    public String syntax() {
      return what;
    }

    @Override
    public @Nullable String read(LineArguments args) {
      ConfigToken token = args.require(what);
      if (token == null) {
        return null;
      }
      if (token.text().length() > maxLength) {
        args.diagnostics()
            .error(
                token.at(),
                "too-long",
                "'" + token.text() + "' is longer than " + maxLength + " characters",
                "it is truncated",
                "");
        return token.text().substring(0, maxLength);
      }
      return token.text();
    }

    @Override
    public List<String> validExamples() {
      return List.of("something");
    }
  }

  /** Any word. */
  public static ValueType<String> text(String what) {
    return new Text(what, Integer.MAX_VALUE);
  }

  /**
   * Returns a type that keeps the token with its position, for a name that is resolved after the
   * whole file has been read.
   */
  public static ValueType<ConfigToken> token(String what) {
    return new ValueTypeDecorator.Located(text(what));
  }

  /** The path of a file. */
  public static ValueType<Path> file() {
    return map(text("FILE"), Path::of);
  }

  /** Returns a type for text of limited length. Longer text is truncated and reported. */
  public static ValueType<String> text(String what, int maxLength) {
    return new Text(what, maxLength);
  }

  /** Makes a type's argument optional, with the given value when it is absent. */
  public static <T> ValueType<T> optional(ValueType<T> type, T absent) {
    return new ValueTypeDecorator.Optional<>(type, absent);
  }

  private record OneOf<T>(Map<String, T> values, boolean anyCase) implements ValueType<T> {
    @Override
    public String syntax() {
      return String.join("|", values.keySet());
    }

    @Override
    public @Nullable T read(LineArguments args) {
      ConfigToken token = args.poll();
      if (token == null) {
        args.missing("one of " + String.join(", ", values.keySet()));
        return null;
      }
      T value = values.get(token.text());
      if (value == null && anyCase) {
        for (Map.Entry<String, T> entry : values.entrySet()) {
          if (entry.getKey().equalsIgnoreCase(token.text())) {
            return entry.getValue();
          }
        }
      }
      if (value == null) {
        args.invalid(
            token,
            "unknown-value",
            args.subject() + ": '" + token.text() + "' is not known",
            SpellingSuggestions.forConfigKeyword(token.text(), values.keySet())
                .map(near -> "did you mean '" + near + "'?")
                .orElse("one of " + String.join(", ", values.keySet())));
      }
      return value;
    }

    @Override
    public List<String> validExamples() {
      return List.copyOf(values.keySet());
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("certainly-not");
    }

    @Override
    public String text(Object value) {
      for (Map.Entry<String, T> entry : values.entrySet()) {
        if (entry.getValue().equals(value)) {
          return entry.getKey();
        }
      }
      throw new IllegalArgumentException(value + " is none of " + values.keySet());
    }

    @Override
    public List<String> choices() {
      return List.copyOf(values.keySet());
    }
  }

  /**
   * Returns a type that accepts one of the keys of the map. The documentation lists the keys in
   * sorted order.
   */
  public static <T> ValueType<T> oneOf(Map<String, T> values) {
    // Sorted, because the iteration order of Map.of differs between processes.
    return new OneOf<>(new TreeMap<>(values), false);
  }

  /** Like {@link #oneOf}, but ignores case. */
  public static <T> ValueType<T> oneOfAnyCase(Map<String, T> values) {
    return new OneOf<>(new TreeMap<>(values), true);
  }

  /** Maps each word to itself, for use with {@link #oneOf}. */
  public static Map<String, String> identityMap(List<String> words) {
    Map<String, String> values = new TreeMap<>();
    for (String token : words) {
      values.put(token, token);
    }
    return values;
  }

  /** An IPv4 or IPv6 address. */
  public static ValueType<InetAddress> address() {
    return new AddressLiterals.Type();
  }

  /** Returns a type that converts another type's value with a function. */
  public static <S, T> ValueType<T> map(ValueType<S> type, Function<S, T> map) {
    return new ValueTypeDecorator.Mapped<>(type, map);
  }

  /** A tracker's weight. {@code reverse} swaps the meanings of success and failure. */
  public record Weight(int value, boolean reverse) {
    @Override
    public String toString() {
      return value + (reverse ? " reverse" : "");
    }
  }

  private record WeightType(int limit, boolean clamps) implements ValueType<Weight> {
    @Override
    public String syntax() {
      return "-" + limit + ".." + limit + " [reverse]";
    }

    @Override
    public @Nullable Weight read(LineArguments args) {
      ConfigToken token = args.require("a weight");
      if (token == null) {
        return null;
      }
      Long value = clamps ? clamped(args, token) : integer(args, token, -limit, limit);
      boolean reverse = false;
      ConfigToken option = args.peek();
      if (option != null) {
        if (option.text().equals("reverse")) {
          args.poll();
          reverse = true;
        } else if (option.text().equals("noreverse")) {
          args.poll();
        } else {
          args.poll();
          args.invalid(option, "unknown-option", "unknown word '" + option.text() + "'", "reverse");
        }
      }
      return value == null ? null : new Weight(value.intValue(), reverse);
    }

    private @Nullable Long clamped(LineArguments args, ConfigToken token) {
      Long value = leadingNumber(token.text());
      if (value == null || Math.abs(value) <= limit) {
        return integer(args, token, -limit, limit);
      }
      long used = value > 0 ? limit : -limit;
      args.diagnostics()
          .error(
              token.at(),
              "out-of-range",
              args.subject() + ": " + token.text() + " is outside -" + limit + ".." + limit,
              used + " is used",
              "");
      return used;
    }

    @Override
    public List<String> validExamples() {
      return List.of("-" + limit, Integer.toString(limit), "5 reverse");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of(Integer.toString(limit + 1), Integer.toString(-limit - 1), "heavy");
    }
  }

  /** A weight, optionally reversed. */
  public static ValueType<Weight> weight(int limit) {
    return new WeightType(limit, false);
  }

  /**
   * Like {@link #weight}, but an excessive weight is clamped to the limit instead of being dropped.
   * Without a weight, the tracker's failure would cause FAULT.
   */
  public static ValueType<Weight> clampedWeight(int limit) {
    return new WeightType(limit, true);
  }

  /** A command, optionally with the user and group it runs as. */
  public static ValueType<ScriptCommand> command() {
    return new ScriptValueTypes.CommandType(true);
  }

  /** Returns a type for a command that cannot be followed by a user. */
  public static ValueType<ScriptCommand> commandOnly() {
    return new ScriptValueTypes.CommandType(false);
  }

  /** Returns a type for the name and the arguments of a tracked process. */
  public static ValueType<List<String>> process() {
    return new ScriptValueTypes.ProcessType();
  }

  /** Stands for a user that does not exist. */
  public static final ScriptUser NO_USER = new ScriptUser("", null);

  /**
   * Returns a type for a user with an optional group. An invalid user yields {@link #NO_USER}, so
   * that the script does not run as the default user instead.
   */
  public static ValueType<ScriptUser> user() {
    return orElse(new ScriptValueTypes.UserType(), NO_USER);
  }

  /** Whether a text is a whole number and nothing else. */
  public static boolean isNumber(String text) {
    return parse(text) != null;
  }

  /**
   * Returns a type that yields {@code faulty} for an invalid argument, instead of dropping the
   * line.
   */
  public static <T> ValueType<T> orElse(ValueType<T> type, T faulty) {
    return new ValueTypeDecorator.OrElse<>(type, faulty);
  }

  /**
   * Replaces a type's valid and invalid examples, for a keyword that accepts fewer values than its
   * type.
   */
  public static <T> ValueType<T> withExamples(
      ValueType<T> type, List<String> accepted, List<String> refused) {
    return new ValueTypeDecorator.Sampled<>(type, accepted, refused);
  }
}
