package dev.sluice.report.metrics;

import dev.sluice.api.input.Names;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The labels of a sample as they stand between the braces. Many samples begin alike: what follows
 * is taken away and other labels are added.
 */
final class Labels {
  private byte[] text = new byte[256];
  private int length;

  /** Names and values by turns. */
  static Labels of(String... labels) {
    var of = new Labels();
    for (int i = 0; i < labels.length; i += 2) {
      of.add(labels[i], labels[i + 1]);
    }
    return of;
  }

  /** UTF-8. */
  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** The bytes; those behind {@link #length} mean nothing. */
  byte[] text() {
    return text;
  }

  int length() {
    return length;
  }

  /** Takes away what was added since they were this long. */
  void back(int to) {
    length = to;
  }

  /** Adds one. */
  Labels add(String name, String value) {
    add(bytes((length == 0 ? "" : ",") + name + "=\""));
    byte[] of = bytes(visible(value));
    room(2 * of.length + 1);
    for (byte b : of) {
      if (b == '\\' || b == '"' || b == '\n') {
        text[length++] = '\\';
      }
      text[length++] = b == '\n' ? (byte) 'n' : b;
    }
    text[length++] = '"';
    return this;
  }

  /**
   * The format has no escape for control characters but the line break. They are spelt out, so that
   * two names that differ only in them stay two series.
   */
  private static String visible(String value) {
    int plain = 0;
    while (plain < value.length() && value.charAt(plain) >= ' ' && value.charAt(plain) < 0x7f) {
      plain++;
    }
    if (plain == value.length()) {
      return value;
    }
    var shown = new StringBuilder();
    value
        .codePoints()
        .forEach(c ->
            shown.append(
                c != '\n' && Names.isControl(c) ? "\\u%04x".formatted(c) : Character.toString(c)));
    return shown.toString();
  }

  /** Adds what was written before, with its comma. */
  void add(byte[] written) {
    room(written.length);
    System.arraycopy(written, 0, text, length, written.length);
    length += written.length;
  }

  private void room(int bytes) {
    if (length + bytes > text.length) {
      text = Arrays.copyOf(text, 2 * (length + bytes));
    }
  }
}
