package dev.sluice.cli.top;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A key press in {@code sluice top}. {@link #read} decodes keys from the terminal's input,
 * including the escape sequences of the cursor and paging keys.
 *
 * @param name the typed character, or the label of a special key, such as {@code PgUp}
 */
record KeyPress(String name) {
  static final KeyPress ENTER = new KeyPress("Enter");
  static final KeyPress ESCAPE = new KeyPress("Esc");
  static final KeyPress BACKSPACE = new KeyPress("Backspace");

  /** The pseudo key that reports that the terminal's input is closed. */
  static final KeyPress END_OF_INPUT = new KeyPress("");

  /**
   * How long to wait for the next character of an escape sequence. An escape character that nothing
   * follows is the Esc key.
   */
  private static final int SEQUENCE_TIMEOUT_MILLIS = 50;

  private static final int ESC = 0x1b;

  /** A limit that is above the length of any escape sequence that a terminal sends. */
  private static final int MAX_SEQUENCE_LENGTH = 32;

  /** The stream of characters from the terminal. */
  interface Input {
    /** Waits for the next character. Returns a negative value at the end of the input. */
    int next() throws IOException;

    /**
     * Returns the next character without consuming it, or a negative value if none arrives within
     * {@code millis}.
     */
    int peek(int millis) throws IOException;
  }

  /** Returns whether this key types a character, rather than being a special key. */
  boolean isCharacter() {
    return name.length() == 1;
  }

  /** Waits for the next key. Unknown control characters and escape sequences are skipped. */
  static KeyPress read(Input in) throws IOException {
    while (true) {
      int c = in.next();
      KeyPress key =
          switch (c) {
            case '\r', '\n' -> ENTER;
            case 0x7f, '\b' -> BACKSPACE;
            case 3 -> new KeyPress("Ctrl-C");
            case ESC -> readEscapeSequence(in);
            default -> c < 0 ? END_OF_INPUT : c < ' ' ? null : new KeyPress(Character.toString(c));
          };
      if (key != null) {
        return key;
      }
    }
  }

  /**
   * Decodes what follows an escape character. Returns null for an incomplete or unknown sequence.
   */
  private static @Nullable KeyPress readEscapeSequence(Input in) throws IOException {
    int c = in.peek(SEQUENCE_TIMEOUT_MILLIS);
    if (c != '[' && c != 'O') {
      return ESCAPE;
    }
    c = in.next();
    var rest = new StringBuilder();
    do {
      if (in.peek(SEQUENCE_TIMEOUT_MILLIS) < 0) {
        return null;
      }
      c = in.next();
      rest.append((char) c);
    } while ((c < '@' || c > '~') && rest.length() < MAX_SEQUENCE_LENGTH);
    return switch (rest.toString()) {
      case "A" -> new KeyPress("Up");
      case "B" -> new KeyPress("Down");
      case "5~" -> new KeyPress("PgUp");
      case "6~" -> new KeyPress("PgDn");
      case "H", "1~", "7~" -> new KeyPress("Home");
      case "F", "4~", "8~" -> new KeyPress("End");
      default -> null;
    };
  }
}
