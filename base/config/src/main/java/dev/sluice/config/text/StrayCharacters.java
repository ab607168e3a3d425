package dev.sluice.config.text;

import dev.sluice.linux.LosslessUtf8;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects and classifies text that got into a configuration by accident and is hard to spot:
 * look-alike Unicode characters, merge conflict markers, unfilled template placeholders and
 * undefined variables. keepalived treats these as ordinary text, so its errors do not name the
 * cause. {@link DiagnosticCollector} reports the cause instead.
 */
enum StrayCharacters {
  /** A Unicode space, such as a no-break space, which does not separate tokens. */
  BLANK,
  INVISIBLE,
  DASH,
  QUOTE,
  /** Punctuation of a Chinese or Japanese keyboard. */
  FULL_WIDTH,
  /** A Cyrillic or Greek letter in a Latin word. */
  LETTER,
  MERGE,
  TEMPLATE,
  /** An undefined variable, such as {@code $VIP} or {@code ${VIP}}. */
  UNDEFINED,
  /**
   * A defined variable that is not expanded because text follows it directly, as in {@code
   * $DIR/file}.
   */
  UNBRACED,
  NUL;

  /** An occurrence, with its kind and its range in the text. */
  record Found(StrayCharacters kind, int from, int to) {}

  private static final String LOOKALIKE_LETTERS = "аеорсухіјѕԁАВЕКМНОРСТХІЈЅΑΒΕΖΗΙΚΜΝΟΡΤΥΧο";
  private static final String LATIN = "aeopcyxijsdABEKMHOPCTXIJSABEZHIKMNOPTYXo";

  /** Matches template syntax, which is a mistake anywhere in a keepalived.conf. */
  private static final Pattern TEMPLATE_CODE = Pattern.compile("\\{\\{.*|\\{%.*|<%.*");

  /** Matches text that is probably a placeholder if the parser has rejected it. */
  private static final Pattern PLACEHOLDER =
      Pattern.compile(
          "\\{\\{.*|\\{%.*|<%.*|<[A-Za-z-][^<>]*>?|__[A-Z][A-Z0-9_]*__|%%?[A-Za-z]\\w*%%?"
              + "|@[A-Z][A-Z0-9_]*@");

  /**
   * Matches text such as {@code MY_VIP} or {@code 10.0.x.x}, which is probably a placeholder where
   * a number, an address or an interface is expected.
   */
  private static final Pattern EXAMPLE_VALUE =
      Pattern.compile(
          "[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+|(?i:(?=[\\d.]*x)(?:\\d{1,3}|x{1,3})(?:\\.(?:\\d{1,3}|x{1,3})){3})");

  private static final Pattern NAME = Pattern.compile("\\$[A-Za-z_]\\w*");

  private static final Pattern MERGE_MARK =
      Pattern.compile("(?:<{7}|>{7}|\\|{7}|={7})(?: .*)?", Pattern.DOTALL);

  /**
   * Returns whether this character calls for a closer inspection of its line. This quick test
   * passes over nearly all lines.
   *
   * @param next the following character, or 0 at the end of the line
   */
  static boolean suspicious(char c, char next) {
    if (c < 0x80 && !isControl(c)) {
      return switch (c) {
        case '{' -> next == '{' || next == '%';
        case '<' -> next == '<' || next == '%';
        case '=', '>', '|' -> next == c;
        default -> false;
      };
    }
    return true;
  }

  /**
   * Finds characters that are a mistake in any line, or returns null if there are none.
   *
   * @param line the line as written in the file, without its comment
   */
  static @Nullable Found findInLine(String line) {
    if (MERGE_MARK.matcher(line).matches()) {
      return new Found(MERGE, 0, line.length());
    }
    Matcher code = TEMPLATE_CODE.matcher(line);
    if (code.find()) {
      return new Found(TEMPLATE, code.start(), placeholderEnd(line, code.start()));
    }
    boolean quoted = false;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (c == '"') {
        quoted = !quoted;
      }
      if ((c < 0x80 && !isControl(c)) || quoted) {
        continue;
      }
      boolean first = i == 0 || TracedText.isBlank(line.charAt(i - 1));
      boolean last = i + 1 == line.length() || TracedText.isBlank(line.charAt(i + 1));
      StrayCharacters kind = of(c);
      boolean certain =
          kind == BLANK
              || kind == INVISIBLE
              || (kind == QUOTE && (first || last))
              || (kind == DASH && first && !last)
              || (kind == LETTER && inLatinWord(line, i));
      if (kind != null && certain) {
        return new Found(kind, i, i + 1);
      }
    }
    return null;
  }

  /** The diagnostic codes for an invalid address, number or interface. */
  private static final Set<String> INVALID_VALUE_CODES =
      Set.of("not-an-address", "not-a-number", "no-such-interface");

  /** The diagnostic codes for places where {@code $NAME} does not stand for a value. */
  private static final Set<String> NON_VALUE_CODES = Set.of("unknown-keyword", "generator");

  /**
   * Finds characters that may explain why a value or a keyword was rejected, or returns null if
   * there are none.
   *
   * @param code the code of the diagnostic that rejects the text
   */
  static @Nullable Found findInInvalidText(String text, String code) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      StrayCharacters kind = c < 0x80 && !isControl(c) ? null : of(c);
      if (kind != null && (kind != LETTER || inLatinWord(text, i))) {
        return new Found(kind, i, i + 1);
      }
    }
    Matcher name = NAME.matcher(text);
    if (!NON_VALUE_CODES.contains(code) && name.find()) {
      return new Found(UNDEFINED, name.start(), name.end());
    }
    Matcher form = EXAMPLE_VALUE.matcher(text);
    if (INVALID_VALUE_CODES.contains(code) && form.find()) {
      return new Found(TEMPLATE, form.start(), form.end());
    }
    Matcher placeholder = PLACEHOLDER.matcher(text);
    return placeholder.find()
        ? new Found(TEMPLATE, placeholder.start(), placeholderEnd(text, placeholder.start()))
        : null;
  }

  private static int placeholderEnd(String text, int from) {
    for (String end : new String[] {"}}", "%}", "%>"}) {
      int at = text.indexOf(end, from);
      if (at >= 0) {
        return at + 2;
      }
    }
    Matcher whole = PLACEHOLDER.matcher(text);
    return whole.find(from) ? whole.end() : text.length();
  }

  /**
   * Returns whether this is a control character other than whitespace and NUL. Usually it is the
   * escape of a terminal's color sequence.
   */
  private static boolean isControl(char c) {
    return c < 0x20 && c != '\t' && c != '\f' && c != '\u000b' && c != 0;
  }

  private static @Nullable StrayCharacters of(char written) {
    char c = LosslessUtf8.forDisplay(written);
    if (isControl(c)) {
      return INVISIBLE;
    }
    if (LOOKALIKE_LETTERS.indexOf(c) >= 0) {
      return LETTER;
    }
    if (c >= '\uff01' && c <= '\uff5e') {
      return FULL_WIDTH;
    }
    return switch (Character.getType(c)) {
      case Character.SPACE_SEPARATOR -> BLANK;
      case Character.FORMAT -> INVISIBLE;
      case Character.DASH_PUNCTUATION -> DASH;
      case Character.INITIAL_QUOTE_PUNCTUATION, Character.FINAL_QUOTE_PUNCTUATION -> QUOTE;
      default -> c == '\u2212' ? DASH : c == '\u201e' || c == '\u201a' ? QUOTE : null;
    };
  }

  /**
   * Returns whether the word at this index has at least one Latin letter, and no other letters than
   * Latin ones and their look-alikes.
   */
  private static boolean inLatinWord(String text, int at) {
    int from = at;
    while (from > 0 && !TracedText.isBlank(text.charAt(from - 1))) {
      from--;
    }
    boolean latin = false;
    for (int i = from; i < text.length() && !TracedText.isBlank(text.charAt(i)); i++) {
      char c = text.charAt(i);
      boolean ascii = (c | 32) >= 'a' && (c | 32) <= 'z';
      latin |= ascii;
      if (Character.isLetter(c) && !ascii && LOOKALIKE_LETTERS.indexOf(c) < 0) {
        return false;
      }
    }
    return latin;
  }

  /** Replaces look-alike characters with their ASCII counterparts, and removes invisible ones. */
  static String normalize(String text) {
    StringBuilder meant = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      StrayCharacters kind = c < 0x80 && !isControl(c) ? null : of(c);
      if (kind == null) {
        meant.append(c);
      } else {
        meant.append(plain(kind, c));
      }
    }
    return meant.toString();
  }

  private static String plain(StrayCharacters kind, char written) {
    char c = LosslessUtf8.forDisplay(written);
    return switch (kind) {
      case BLANK -> " ";
      case DASH -> "-";
      case QUOTE -> c == '\u2018' || c == '\u2019' || c == '\u201a' ? "'" : "\"";
      case FULL_WIDTH -> String.valueOf((char) (c - 0xfee0));
      case LETTER -> String.valueOf(LATIN.charAt(LOOKALIKE_LETTERS.indexOf(c)));
      case INVISIBLE, MERGE, TEMPLATE, UNDEFINED, UNBRACED, NUL -> "";
    };
  }

  /** Returns the diagnostic code. */
  String code() {
    return switch (this) {
      case BLANK, INVISIBLE, DASH, QUOTE, FULL_WIDTH, LETTER -> "lookalike";
      case MERGE -> "merge-mark";
      case TEMPLATE -> "template";
      case UNDEFINED, UNBRACED -> "undefined-name";
      case NUL -> "nul-byte";
    };
  }

  /**
   * The message about these characters.
   *
   * @param text the characters
   */
  String message(String text) {
    return switch (this) {
      case BLANK -> "this is not a space but " + name(text.charAt(0));
      case INVISIBLE -> "there is an invisible character here: " + name(text.charAt(0));
      case DASH, QUOTE, FULL_WIDTH, LETTER -> {
        String plain = plain(this, text.charAt(0));
        String quote = plain.equals("'") ? "\"" : "'";
        yield "this is not " + quote + plain + quote + " but " + name(text.charAt(0));
      }
      case MERGE -> "this is a marker of an unresolved merge conflict";
      case TEMPLATE -> "a placeholder was never filled in: " + text;
      case UNDEFINED -> "nothing defines " + text + " here";
      case UNBRACED -> text + " is not replaced when other text follows it directly";
      case NUL -> "the line contains a NUL byte";
    };
  }

  /** Returns the advice on how to fix the line. */
  String remedy(String text, String file) {
    return switch (this) {
      case BLANK, INVISIBLE ->
          "replace all of them with: sed -i 's/"
              + bytes(text.charAt(0))
              + "/"
              + plain(this, text.charAt(0))
              + "/g' "
              + file;
      case DASH, QUOTE, FULL_WIDTH, LETTER -> "type the plain character";
      case MERGE -> "choose one of the two versions, and remove the lines with the marks";
      case TEMPLATE ->
          "write the value; or, if a program makes the configuration out of this file, check what"
              + " that one wrote";
      case UNDEFINED ->
          "$"
              + text.replaceAll("[${}]", "")
              + "=value above this line; or, if this is a template, fill it in: envsubst";
      case UNBRACED -> "${" + text.substring(1) + "}";
      case NUL -> "save the file as plain text";
    };
  }

  private static String name(char written) {
    char c = LosslessUtf8.forDisplay(written);
    String name = String.valueOf(Character.getName(c)).toLowerCase(Locale.ROOT);
    return ("aeiou".indexOf(name.charAt(0)) >= 0 ? "an " : "a ")
        + name
        + String.format(Locale.ROOT, " (U+%04X)", (int) c);
  }

  private static String bytes(char c) {
    StringBuilder bytes = new StringBuilder();
    if (c == '\u001b') {
      return "\\x1b\\[[0-9;]*m"; // Matches a whole ANSI color sequence.
    }
    for (byte b : LosslessUtf8.bytes(String.valueOf(c))) {
      bytes.append(String.format(Locale.ROOT, "\\x%02x", b & 255));
    }
    return bytes.toString();
  }
}
