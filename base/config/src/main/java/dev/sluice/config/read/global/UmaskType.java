package dev.sluice.config.read.global;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the value of {@code umask}: a number in C syntax, or symbols of stat.h such as {@code
 * IWGRP|IRWXO}, as keepalived's {@code umask_handler} does. The result is an octal string with a
 * leading 0.
 */
final class UmaskType implements ValueType<String> {
  private static final int MAX_MASK = 0b111_111_111;

  /**
   * The symbols of the single permission bits. The index of a symbol is the position of its bit.
   */
  private static final List<String> BIT_SYMBOLS =
      List.of("IXOTH", "IWOTH", "IROTH", "IXGRP", "IWGRP", "IRGRP", "IXUSR", "IWUSR", "IRUSR");

  private static final List<String> RWX_SYMBOLS = List.of("IRWXO", "IRWXG", "IRWXU");

  @Override
  public String syntax() {
    return "0OCTAL|IRUSR …";
  }

  @Override
  public @Nullable String read(LineArguments args) {
    ConfigToken word = args.require("a mask");
    if (word == null) {
      return null;
    }
    var all = new StringBuilder(word.text());
    args.takeRemaining().forEach(more -> all.append(' ').append(more.text()));
    String text = all.toString();
    int mask =
        text.matches("0[0-7]{0,9}|[1-9][0-9]{0,2}|0[xX]\\p{XDigit}{1,3}")
            ? Integer.decode(text)
            : symbols(text);
    if (mask < 0 || mask > MAX_MASK) {
      args.invalid(
          word,
          "not-a-mask",
          "'" + text + "' is not a mode mask",
          "octal digits after a 0, such as 027, or IWGRP|IRWXO");
      return null;
    }
    String octal = "0" + Integer.toOctalString(mask);
    if (text.matches("[1-7][0-7]+")) {
      args.diagnostics()
          .warning(
              word.at(),
              "decimal-mask",
              "the mask " + text + " is decimal, as it has no leading 0",
              "it means " + octal + ", as in keepalived",
              "write 0" + text + " if it is meant to be octal");
    }
    return octal;
  }

  /** Returns the mask for a list of symbols, or -1 if a symbol is unknown. */
  private static int symbols(String text) {
    int mask = 0;
    for (String symbol : text.split(" ?\\| ?", -1)) {
      if (BIT_SYMBOLS.contains(symbol)) {
        mask |= 1 << BIT_SYMBOLS.indexOf(symbol);
      } else if (RWX_SYMBOLS.contains(symbol)) {
        mask |= 0b111 << (3 * RWX_SYMBOLS.indexOf(symbol));
      } else {
        return -1;
      }
    }
    return mask;
  }

  @Override
  public List<String> validExamples() {
    return List.of("0177", "022", "0x12", "IRUSR|IWUSR", "IWGRP | IRWXO");
  }

  @Override
  public List<String> invalidExamples() {
    return List.of("999", "01000", "089", "u=rw", "IRUSR|", "022 027");
  }
}
