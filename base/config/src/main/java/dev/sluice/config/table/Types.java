package dev.sluice.config.table;

import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Suggestion;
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

/** The kinds of parameter the language knows. */
public final class Types {
  private Types() {}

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
    public T read(Args args) {
      return value;
    }

    @Override
    public String text(Object any) {
      return "";
    }

    @Override
    public List<String> accepted() {
      return List.of("");
    }
  }

  /** No parameter: being there is all. */
  public static ValueType<Boolean> flag() {
    return flag(true);
  }

  /** No parameter: the keyword itself stands for this value. */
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
    public @Nullable Boolean read(Args args) {
      Word word = args.poll();
      if (word == null) {
        return true;
      }
      return switch (word.text()) {
        case "true", "on", "yes" -> true;
        case "false", "off", "no" -> false;
        default -> {
          args.invalid(
              word,
              "not-a-boolean",
              "'" + word.text() + "' is neither on nor off",
              "write true, on, yes, or false, off, no, in lower case");
          yield null;
        }
      };
    }

    @Override
    public List<String> accepted() {
      return List.of("true", "on", "yes", "false", "off", "no");
    }

    @Override
    public List<String> refused() {
      return List.of("maybe", "TRUE", "1");
    }

    @Override
    public List<String> words() {
      return List.of("on", "off");
    }
  }

  /** A boolean; alone it means on. */
  public static ValueType<Boolean> optionalBool() {
    return new Bool();
  }

  private record Int(long least, long most, boolean exact) implements ValueType<Long> {
    @Override
    public String syntax() {
      return least + ".." + most;
    }

    @Override
    public @Nullable Long read(Args args) {
      Word word = args.poll();
      if (word == null) {
        args.missing("a number " + syntax());
        return null;
      }
      return exact ? whole(args, word, least, most) : integer(args, word, least, most);
    }

    @Override
    public List<String> accepted() {
      return List.of(Long.toString(least), Long.toString(most));
    }

    @Override
    public List<String> refused() {
      return List.of(Long.toString(least - 1), Long.toString(most + 1), "x", "0x11");
    }
  }

  /** A whole number within bounds. */
  public static ValueType<Integer> integer(int least, int most) {
    return new DerivedType.Narrowed(longInteger(least, most));
  }

  /** One or more whole numbers within bounds. */
  public static ValueType<List<Integer>> integers(int least, int most) {
    return new DerivedType.Numbers(integer(least, most));
  }

  /** A whole number within bounds that an int cannot hold. */
  public static ValueType<Long> longInteger(long least, long most) {
    return new Int(least, most, false);
  }

  /** A whole number that decides elections: {@code 100;} is none at all, as for keepalived. */
  public static ValueType<Integer> exactly(int least, int most) {
    return new DerivedType.Narrowed(new Int(least, most, true));
  }

  private record FromOne(String consequence, String remedy) implements ValueType<Integer> {
    @Override
    public String syntax() {
      return "1.." + Integer.MAX_VALUE;
    }

    @Override
    public @Nullable Integer read(Args args) {
      Word word = args.poll();
      if (word == null) {
        args.missing("a number " + syntax());
        return null;
      }
      Long value = integer(args, word, 0, Integer.MAX_VALUE);
      if (value != null && value == 0) {
        args.diagnostics()
            .warning(
                word.at(), "zero", args.subject() + ": 0 is less than one", consequence, remedy);
      }
      return value == null ? null : value.intValue();
    }

    @Override
    public List<String> accepted() {
      return List.of("1", Integer.toString(Integer.MAX_VALUE));
    }

    @Override
    public List<String> refused() {
      return List.of("0", "-1", "2147483648", "x");
    }
  }

  /**
   * A whole number of which keepalived complains when it is 0. We do, too, and the setter gets it.
   *
   * @param consequence what 0 does
   */
  public static ValueType<Integer> fromOne(String consequence, String remedy) {
    return new FromOne(consequence, remedy);
  }

  private static final Pattern BEGINNING =
      Pattern.compile("([+-]?\\d{1,18})(?:\\.\\d*)?[^\\p{Alnum}]*");

  /**
   * The number that a word begins with, where only decimals or punctuation follow: {@code 80;}, as
   * people who write other languages end a line. null: none.
   */
  public static @Nullable Long beginning(String text) {
    Matcher number = BEGINNING.matcher(text);
    return number.matches() ? Long.valueOf(number.group(1)) : null;
  }

  /**
   * Reads a decimal number; null, and a message, when it is none or outside the bounds. One with
   * punctuation behind it is reported, and counts: keepalived serves with it.
   */
  public static @Nullable Long integer(Args args, Word word, long least, long most) {
    Long begun = isNumber(word.text()) ? null : beginning(word.text());
    if (begun == null || begun < least || begun > most) {
      return whole(args, word, least, most);
    }
    args.diagnostics()
        .error(
            word.at(),
            "not-a-number",
            "'" + word.text() + "' is not a whole number",
            begun + " is used",
            word.text().matches("\\d{1,3}\\.\\d{3}")
                ? "write " + word.text().replace(".", "") + " or " + begun + ", without a separator"
                : "write " + begun);
    return begun;
  }

  private static @Nullable Long whole(Args args, Word word, long least, long most) {
    Long value = parse(word.text());
    if (value == null) {
      args.invalid(
          word,
          "not-a-number",
          "'" + word.text() + "' is not a whole number",
          word.text().startsWith("$")
              ? "nothing is defined under this name: $NAME=value, before this line"
              : "a number from " + least + " to " + most + " is expected");
      return null;
    }
    if (value < least || value > most) {
      args.invalid(
          word,
          "out-of-range",
          args.subject() + ": " + word.text() + " is outside " + least + ".." + most,
          "a number from " + least + " to " + most + " is expected");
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

  /** A time in seconds, up to six decimals, up to keepalived's largest. */
  public static ValueType<Duration> seconds() {
    return TimeType.seconds("0", TimeType.LONGEST_MICROS);
  }

  /** A time in seconds from a least value up to a year. */
  public static ValueType<Duration> secondsUpToAYear(String least) {
    return TimeType.seconds(least, TimeType.YEAR_MICROS);
  }

  /** A time in seconds within bounds. */
  public static ValueType<Duration> seconds(String least, String most) {
    return TimeType.seconds(least, TimeType.micros(most));
  }

  /** A time that routers must agree on: {@code 3s} is none, as for keepalived. */
  public static ValueType<Duration> exactSeconds(String least, String most) {
    return new TimeType(TimeType.micros(least), TimeType.micros(most), 6, 6, true);
  }

  /** A time in seconds from a least value up to keepalived's largest. */
  public static ValueType<Duration> secondsFrom(String least) {
    return TimeType.seconds(least, TimeType.LONGEST_MICROS);
  }

  /** A time in milliseconds within bounds. */
  public static ValueType<Duration> milliseconds(long least, long most) {
    return new TimeType(least * 1000, most * 1000, 3, 3, false);
  }

  /** A time in microseconds within bounds. */
  public static ValueType<Duration> microseconds(long least, long most) {
    return new TimeType(least, most, 0, 0, false);
  }

  private record Text(String what, int longest) implements ValueType<String> {
    @Override
    public String syntax() {
      return what;
    }

    @Override
    public @Nullable String read(Args args) {
      Word word = args.require(what);
      if (word == null) {
        return null;
      }
      if (word.text().length() > longest) {
        args.diagnostics()
            .error(
                word.at(),
                "too-long",
                "'" + word.text() + "' is longer than " + longest + " characters",
                "it is truncated",
                "");
        return word.text().substring(0, longest);
      }
      return word.text();
    }

    @Override
    public List<String> accepted() {
      return List.of("something");
    }
  }

  /** Any word. */
  public static ValueType<String> text(String what) {
    return new Text(what, Integer.MAX_VALUE);
  }

  /** Any word, with its position: a name that is looked up when the file has been read. */
  public static ValueType<Word> word(String what) {
    return new DerivedType.Located(text(what));
  }

  /** The path of a file. */
  public static ValueType<Path> file() {
    return map(text("FILE"), Path::of);
  }

  /** A word of limited length; a longer one is cut with a message. */
  public static ValueType<String> text(String what, int longest) {
    return new Text(what, longest);
  }

  /** A parameter that may be left out. */
  public static <T> ValueType<T> optional(ValueType<T> type, T absent) {
    return new DerivedType.Optional<>(type, absent);
  }

  private record OneOf<T>(Map<String, T> values, boolean anyCase) implements ValueType<T> {
    @Override
    public String syntax() {
      return String.join("|", values.keySet());
    }

    @Override
    public @Nullable T read(Args args) {
      Word word = args.poll();
      if (word == null) {
        args.missing("one of " + String.join(", ", values.keySet()));
        return null;
      }
      T value = values.get(word.text());
      if (value == null && anyCase) {
        for (Map.Entry<String, T> entry : values.entrySet()) {
          if (entry.getKey().equalsIgnoreCase(word.text())) {
            return entry.getValue();
          }
        }
      }
      if (value == null) {
        args.invalid(
            word,
            "unknown-value",
            args.subject() + ": '" + word.text() + "' is not known",
            Suggestion.inFile(word.text(), values.keySet())
                .map(near -> "did you mean '" + near + "'?")
                .orElse("one of " + String.join(", ", values.keySet())));
      }
      return value;
    }

    @Override
    public List<String> accepted() {
      return List.copyOf(values.keySet());
    }

    @Override
    public List<String> refused() {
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
    public List<String> words() {
      return List.copyOf(values.keySet());
    }
  }

  /** One of a few words. The map's order is the documentation's. */
  public static <T> ValueType<T> oneOf(Map<String, T> values) {
    // Sorted: a Map.of tells its words in another order in every process.
    return new OneOf<>(new TreeMap<>(values), false);
  }

  /** One of a few words, in any case. */
  public static <T> ValueType<T> oneOfAnyCase(Map<String, T> values) {
    return new OneOf<>(new TreeMap<>(values), true);
  }

  /** Words that stand for themselves, for {@link #oneOf}. */
  public static Map<String, String> themselves(List<String> words) {
    Map<String, String> values = new TreeMap<>();
    for (String word : words) {
      values.put(word, word);
    }
    return values;
  }

  /** An IPv4 or IPv6 address. */
  public static ValueType<InetAddress> address() {
    return new AddressLiterals.Type();
  }

  /** A parameter read as one type and kept as another. */
  public static <S, T> ValueType<T> map(ValueType<S> type, Function<S, T> map) {
    return new DerivedType.Mapped<>(type, map);
  }

  /** A value and what swaps its sense. */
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
    public @Nullable Weight read(Args args) {
      Word word = args.require("a weight");
      if (word == null) {
        return null;
      }
      Long value = clamps ? clamped(args, word) : integer(args, word, -limit, limit);
      boolean reverse = false;
      Word option = args.peek();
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

    private @Nullable Long clamped(Args args, Word word) {
      Long value = beginning(word.text());
      if (value == null || Math.abs(value) <= limit) {
        return integer(args, word, -limit, limit);
      }
      long used = value > 0 ? limit : -limit;
      args.diagnostics()
          .error(
              word.at(),
              "out-of-range",
              args.subject() + ": " + word.text() + " is outside -" + limit + ".." + limit,
              used + " is used",
              "");
      return used;
    }

    @Override
    public List<String> accepted() {
      return List.of("-" + limit, Integer.toString(limit), "5 reverse");
    }

    @Override
    public List<String> refused() {
      return List.of(Integer.toString(limit + 1), Integer.toString(-limit - 1), "heavy");
    }
  }

  /** A weight, optionally reversed. */
  public static ValueType<Weight> weight(int limit) {
    return new WeightType(limit, false);
  }

  /**
   * A weight, optionally reversed. The limit counts where it is too large: without a weight, a
   * failure would be a FAULT.
   */
  public static ValueType<Weight> clampedWeight(int limit) {
    return new WeightType(limit, true);
  }

  /** A command, optionally with the user and group it runs as. */
  public static ValueType<ScriptCommand> command() {
    return new ScriptCommands.CommandType(true);
  }

  /** A command alone. */
  public static ValueType<ScriptCommand> commandOnly() {
    return new ScriptCommands.CommandType(false);
  }

  /** A running program, then the parameters it must have. */
  public static ValueType<List<String>> process() {
    return new ScriptCommands.ProcessType();
  }

  /** Stands for a user that does not exist. */
  public static final ScriptUser NO_USER = new ScriptUser("", null);

  /** A user, optionally with a group. A faulty one is {@link #NO_USER}: no default replaces it. */
  public static ValueType<ScriptUser> user() {
    return orElse(new ScriptCommands.UserType(), NO_USER);
  }

  /** Whether a text is a whole number and nothing else. */
  public static boolean isNumber(String text) {
    return parse(text) != null;
  }

  /** A parameter whose fault has a consequence: a value of its own. */
  public static <T> ValueType<T> orElse(ValueType<T> type, T faulty) {
    return new DerivedType.OrElse<>(type, faulty);
  }

  /** A type whose keyword narrows it: examples of what it takes and what it does not. */
  public static <T> ValueType<T> samples(
      ValueType<T> type, List<String> accepted, List<String> refused) {
    return new DerivedType.Sampled<>(type, accepted, refused);
  }
}
