package dev.sluice.config.table;

import dev.sluice.config.text.ConfigToken;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ValueType} of a duration within bounds, written as a decimal number without a unit.
 *
 * @param decimals the maximum number of decimal places
 * @param secondShift the power of ten that converts the written unit to microseconds: 6 for
 *     seconds, 3 for milliseconds, 0 for microseconds
 * @param exact whether a suffix, as in {@code 3s}, makes the value invalid instead of being
 *     reported and ignored
 */
record DurationValueType(
    long minMicros, long maxMicros, int decimals, int secondShift, boolean exact)
    implements ValueType<Duration> {
  /** The longest time keepalived can store in 32 bits, in microseconds. */
  static final long MAX_UINT32_MICROS = 4_294_967_295L;

  /** A year, for times that keepalived stores in 64 bits. */
  static final long YEAR_MICROS = 31_536_000_000_000L;

  /** Shared instances for 0 to 120 seconds, which save memory in a large configuration. */
  private static final Duration[] SECONDS = new Duration[121];

  static {
    for (int i = 0; i < SECONDS.length; i++) {
      SECONDS[i] = Duration.ofSeconds(i);
    }
  }

  /** Returns a type for seconds with up to six decimals. */
  static DurationValueType seconds(String min, long maxMicros) {
    return new DurationValueType(micros(min), maxMicros, 6, 6, false);
  }

  /** Converts a decimal number of seconds to microseconds. */
  static long micros(String seconds) {
    return new BigDecimal(seconds).movePointRight(6).longValueExact();
  }

  @Override
  public String syntax() {
    return plain(minMicros) + ".." + plain(maxMicros) + unit();
  }

  @Override
  public String text(Object value) {
    return plain(((Duration) value).toNanos() / 1000);
  }

  private String unit() {
    return switch (secondShift) {
      case 6 -> " s";
      case 3 -> " ms";
      default -> " µs";
    };
  }

  private String plain(long micros) {
    return decimal(micros, secondShift);
  }

  @Override
  public @Nullable Duration read(LineArguments args) {
    ConfigToken token = args.poll();
    if (token == null) {
      args.missing("a time " + syntax());
      return null;
    }
    return time(args, token);
  }

  @Override
  public List<String> validExamples() {
    return List.of(plain(minMicros), plain(maxMicros));
  }

  @Override
  public List<String> invalidExamples() {
    List<String> texts = new ArrayList<>(List.of("x", "1s", "-1"));
    if (minMicros > 0) {
      texts.add("0");
    }
    texts.add(decimal(maxMicros + (long) Math.pow(10, secondShift), secondShift));
    return texts;
  }

  private @Nullable Duration time(LineArguments args, ConfigToken token) {
    String written = token.text().stripLeading();
    String text = written.startsWith("+") ? written.substring(1) : written;
    Duration usual = wholeUnits(text);
    if (usual != null) {
      return usual;
    }
    if (isDecimal(text)) {
      return decimal(args, token, text);
    }
    Matcher marked =
        (secondShift == 6 ? SECONDS_WITH_SUFFIX : NUMBER_WITH_PUNCTUATION).matcher(text);
    BigDecimal meant = !exact && marked.matches() ? number(marked.group(1)) : null;
    if (meant != null && within(meant.movePointRight(secondShift)) && meant.scale() <= decimals) {
      args.diagnostics()
          .error(
              token.at(),
              "not-a-number",
              "'" + text + "' is not a time: a number alone is expected",
              marked.group(1) + unit() + " is used",
              "write " + marked.group(1));
      return Duration.ofNanos(meant.movePointRight(secondShift).longValue() * 1000);
    }
    boolean negative = text.startsWith("-");
    args.invalid(
        token,
        "not-a-number",
        "'" + text + "' is not a time" + (negative ? ": it is negative" : ""),
        "write" + unit().replace(" s", " seconds") + " without a unit: " + syntax());
    return null;
  }

  private static final String NUMBER = "(\\d{1,12}(?:\\.\\d+)?|\\.\\d+)";

  /**
   * Matches a number with a unit or punctuation after it, such as {@code 10s}. keepalived misreads
   * some of these as microseconds.
   */
  private static final Pattern SECONDS_WITH_SUFFIX =
      Pattern.compile(NUMBER + "(?i:s|secs?|seconds?)?[^\\p{Alnum}]*");

  private static final Pattern NUMBER_WITH_PUNCTUATION = Pattern.compile(NUMBER + "[^\\p{Alnum}]*");

  private static BigDecimal number(String text) {
    return new BigDecimal(text.startsWith(".") ? "0" + text : text);
  }

  private boolean within(BigDecimal micros) {
    return micros.compareTo(BigDecimal.valueOf(minMicros)) >= 0
        && micros.compareTo(BigDecimal.valueOf(maxMicros)) <= 0;
  }

  private @Nullable Duration decimal(LineArguments args, ConfigToken token, String text) {
    BigDecimal exact = number(text);
    BigDecimal micros = exact.movePointRight(secondShift);
    if (exact.stripTrailingZeros().scale() > decimals && exact.scale() > decimals) {
      micros = exact.setScale(decimals, RoundingMode.HALF_UP).movePointRight(secondShift);
      args.diagnostics()
          .error(
              token.at(),
              "too-many-decimals",
              "'" + text + "' has more than " + decimals + " decimals",
              "it is rounded",
              "");
    }
    if (!within(micros)) {
      args.invalid(
          token,
          "out-of-range",
          args.subject() + ": " + text + " is outside " + syntax(),
          "a time of " + syntax() + " is expected");
      return null;
    }
    return Duration.ofNanos(micros.longValue() * 1000);
  }

  /**
   * The fast path for a short whole number within bounds, which avoids decimal arithmetic. Returns
   * null for any other text.
   */
  private @Nullable Duration wholeUnits(String text) {
    if (text.isEmpty() || text.length() > 6) {
      return null;
    }
    long value = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < '0' || c > '9') {
        return null;
      }
      value = value * 10 + (c - '0');
    }
    long micros = value;
    for (int i = 0; i < secondShift; i++) {
      micros *= 10;
    }
    if (micros < minMicros || micros > maxMicros) {
      return null;
    }
    if (secondShift == 6 && value < SECONDS.length) {
      return SECONDS[(int) value];
    }
    return Duration.ofNanos(micros * 1000);
  }

  private static boolean isDecimal(String text) {
    boolean digit = false;
    boolean point = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= '0' && c <= '9') {
        digit = true;
      } else if (c == '.' && !point) {
        point = true;
      } else {
        return false;
      }
    }
    return digit && text.length() <= 24;
  }

  static String decimal(long micros, int shift) {
    return BigDecimal.valueOf(micros, shift).stripTrailingZeros().toPlainString();
  }
}
