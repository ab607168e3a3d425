package dev.sluice.cli.top;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A key.
 *
 * @param name the character that it types, or the word on it
 */
record Key(String name) {
  static final Key ENTER = new Key("Enter");
  static final Key ESCAPE = new Key("Esc");
  static final Key BACKSPACE = new Key("Backspace");

  /** The terminal is gone. */
  static final Key GONE = new Key("");

  /** Within so many milliseconds the rest of a sequence follows its escape character. */
  private static final int REST = 50;

  private static final int ESC = 0x1b;

  /** The longest sequence that a terminal sends has fewer. */
  private static final int LONGEST = 32;

  /** What a terminal sends. */
  interface Input {
    /** The next character; negative: there is no more. */
    int next() throws IOException;

    /** The same without taking it; negative, too, when none comes within so many milliseconds. */
    int peek(int millis) throws IOException;
  }

  /** Whether it types a character. */
  boolean types() {
    return name.length() == 1;
  }

  /** Waits for the next key; keys that mean nothing here are passed over. */
  static Key read(Input in) throws IOException {
    while (true) {
      int c = in.next();
      Key key =
          switch (c) {
            case '\r', '\n' -> ENTER;
            case 0x7f, '\b' -> BACKSPACE;
            case 3 -> new Key("Ctrl-C");
            case ESC -> sequence(in);
            default -> c < 0 ? GONE : c < ' ' ? null : new Key(Character.toString(c));
          };
      if (key != null) {
        return key;
      }
    }
  }

  /** Behind an escape character: the key itself, or one with a word on it. */
  private static @Nullable Key sequence(Input in) throws IOException {
    int c = in.peek(REST);
    if (c != '[' && c != 'O') {
      return ESCAPE;
    }
    c = in.next();
    var rest = new StringBuilder();
    do {
      if (in.peek(REST) < 0) {
        return null;
      }
      c = in.next();
      rest.append((char) c);
    } while ((c < '@' || c > '~') && rest.length() < LONGEST);
    return switch (rest.toString()) {
      case "A" -> new Key("Up");
      case "B" -> new Key("Down");
      case "5~" -> new Key("PgUp");
      case "6~" -> new Key("PgDn");
      case "H", "1~", "7~" -> new Key("Home");
      case "F", "4~", "8~" -> new Key("End");
      default -> null;
    };
  }
}
