package dev.sluice.cli.ipvsadm;

/**
 * Formats and aligns the columns of ipvsadm's listings. A counter is nine characters wide, and a
 * large value is scaled with K, M, G or T unless exact numbers are requested.
 */
final class IpvsadmColumnFormatter {
  private static final long MILLION = 1_000_000L;

  private IpvsadmColumnFormatter() {}

  /** Formats a counter for {@code --stats} or {@code --rate}, including its leading spaces. */
  static String column(long n, boolean exact) {
    if (exact) {
      String digits = Long.toString(n);
      return digits.length() < 9 ? alignRight(digits, 9) : " " + digits;
    }
    if (n < 100 * MILLION) {
      return alignRight(Long.toString(n), 9);
    } else if (n < 1_000 * MILLION) {
      return alignRight(Long.toString(n / 1_000), 8) + "K";
    } else if (n < 100_000 * MILLION) {
      return alignRight(Long.toString(n / MILLION), 8) + "M";
    } else if (n < 100_000_000 * MILLION) {
      return alignRight(Long.toString(n / (1_000 * MILLION)), 8) + "G";
    }
    return alignRight(Long.toString(n / (MILLION * MILLION)), 8) + "T";
  }

  /** Pads the text with leading spaces to the given width. */
  static String alignRight(String text, int width) {
    return " ".repeat(Math.max(0, width - text.length())) + text;
  }

  /** Pads the text with trailing spaces to the given width. */
  static String alignLeft(String text, int width) {
    return text + " ".repeat(Math.max(0, width - text.length()));
  }

  /** Pads the number with trailing spaces to the given width. */
  static String alignLeft(long number, int width) {
    return alignLeft(Long.toString(number), width);
  }
}
