package dev.sluice.cli.command;

import dev.sluice.api.input.RequestErrorMessages;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A UTF-8 output stream that neutralizes control characters, so that no text from a command or a
 * daemon can inject terminal escape sequences. {@link Terminal} wraps standard output and standard
 * error in it.
 *
 * <p>Line breaks and tabs pass. Other characters below the space become {@code ?}, as in the log.
 * The remaining control characters may occur unescaped in JSON, so they get JSON's escape, which
 * preserves the value.
 *
 * <p>The stream is not thread-safe; the {@code PrintStream} around it serializes the writes.
 */
final class EscapingOutput extends FilterOutputStream {
  /** The first bytes of a multi-byte character whose remaining bytes come with the next write. */
  private byte[] incomplete = {};

  EscapingOutput(OutputStream out) {
    super(out);
  }

  /** Returns the text with its control characters replaced, as this stream would write it. */
  static String escape(String text) {
    var escaped = new StringBuilder(text.length());
    text.codePoints()
        .forEach(c -> {
          if (c == '\n' || c == '\t' || !RequestErrorMessages.isControl(c)) {
            escaped.appendCodePoint(c);
          } else if (c < ' ') {
            escaped.append('?');
          } else {
            for (char unit : Character.toChars(c)) {
              escaped.append("\\u%04x".formatted((int) unit));
            }
          }
        });
    return escaped.toString();
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    if (incomplete.length == 0 && isPlainAscii(bytes, from, from + length)) {
      out.write(bytes, from, length);
      return;
    }
    byte[] all = Arrays.copyOf(incomplete, incomplete.length + length);
    System.arraycopy(bytes, from, all, incomplete.length, length);
    int end = endOfLastCharacter(all);
    incomplete = Arrays.copyOfRange(all, end, all.length);
    out.write(
        escape(new String(all, 0, end, StandardCharsets.UTF_8)).getBytes(StandardCharsets.UTF_8));
  }

  private static boolean isPlainAscii(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if ((bytes[i] < ' ' && bytes[i] != '\n') || bytes[i] == 0x7f) {
        return false;
      }
    }
    return true;
  }

  private static int endOfLastCharacter(byte[] utf8) {
    for (int i = utf8.length - 1; i >= Math.max(0, utf8.length - 3); i--) {
      // A character's first byte has as many leading ones as the character has bytes.
      int leadingOnes = Integer.numberOfLeadingZeros(~utf8[i] & 0xff) - 24;
      if (leadingOnes != 1) {
        return i + leadingOnes > utf8.length ? i : utf8.length;
      }
    }
    return utf8.length;
  }
}
