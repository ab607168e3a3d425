package dev.sluice.report.metrics;

import dev.sluice.api.input.RequestErrorMessages;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A reusable buffer for the labels of a Prometheus sample: the escaped UTF-8 text between the
 * braces. Many samples share their first labels, so a caller can truncate the buffer to an earlier
 * length with {@link #truncate} and append other labels. It is not thread-safe.
 */
final class PrometheusLabelBuffer {
  private byte[] text = new byte[256];
  private int length;

  /** Creates labels from alternating names and values. */
  static PrometheusLabelBuffer of(String... labels) {
    var of = new PrometheusLabelBuffer();
    for (int i = 0; i < labels.length; i += 2) {
      of.add(labels[i], labels[i + 1]);
    }
    return of;
  }

  /** Encodes a text as UTF-8. */
  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the internal buffer. Only the first {@link #length} bytes are valid. */
  byte[] text() {
    return text;
  }

  int length() {
    return length;
  }

  /** Truncates the labels to an earlier {@link #length}. */
  void truncate(int to) {
    length = to;
  }

  /** Appends a label, and escapes its value. */
  PrometheusLabelBuffer add(String name, String value) {
    add(bytes((length == 0 ? "" : ",") + name + "=\""));
    byte[] of = bytes(escapeControlCharacters(value));
    ensureCapacity(2 * of.length + 1);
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
   * Spells out control characters as hexadecimal escapes. The format itself can escape only the
   * line break, and two names that differ only in control characters must remain two series.
   */
  private static String escapeControlCharacters(String value) {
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
                c != '\n' && RequestErrorMessages.isControl(c)
                    ? "\\u%04x".formatted(c)
                    : Character.toString(c)));
    return shown.toString();
  }

  /** Appends a label that is already encoded, including its leading comma. */
  void add(byte[] written) {
    ensureCapacity(written.length);
    System.arraycopy(written, 0, text, length, written.length);
    length += written.length;
  }

  private void ensureCapacity(int bytes) {
    if (length + bytes > text.length) {
      text = Arrays.copyOf(text, 2 * (length + bytes));
    }
  }
}
