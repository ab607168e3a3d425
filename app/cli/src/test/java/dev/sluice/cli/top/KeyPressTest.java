package dev.sluice.cli.top;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyPressTest {
  /** What the terminal sent; a line's end is a pause. */
  private static List<String> keys(String sent) throws IOException {
    var in =
        new KeyPress.Input() {
          private int at;

          @Override
          public int next() {
            at += at < sent.length() && sent.charAt(at) == '|' ? 1 : 0;
            return at < sent.length() ? sent.charAt(at++) : -1;
          }

          @Override
          public int peek(int millis) {
            return at < sent.length() && sent.charAt(at) != '|' ? sent.charAt(at) : -2;
          }
        };
    var keys = new ArrayList<String>();
    KeyPress key;
    do {
      key = KeyPress.read(in);
      keys.add(key.name());
    } while (!key.equals(KeyPress.END_OF_INPUT));
    return keys;
  }

  @Test
  void sequencesAreKeys() throws IOException {
    assertThat(keys("j\r\u001b[A\u001bOB\u001b[5~\u001b[6~\u001b[H\u001b[4~\u007f\u0003"))
        .containsExactly(
            "j", "Enter", "Up", "Down", "PgUp", "PgDn", "Home", "End", "Backspace", "Ctrl-C", "");
  }

  @Test
  void anEscapeAloneIsAKey() throws IOException {
    assertThat(keys("\u001b|[\u001b|q")).containsExactly("Esc", "[", "Esc", "q", "");
    assertThat(keys("\u001bq")).as("with Alt").containsExactly("Esc", "q", "");
  }

  @Test
  void othersAreNone() throws IOException {
    assertThat(keys("\u001b[15~\u001b[1;5C\u0001\u001b[|x\u001b[" + "1".repeat(50)))
        .startsWith("x")
        .endsWith("");
  }
}
