package dev.sluice.report.metrics;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Writes text as UTF-8, in large pieces: it may be longer than the memory for it. Quick also before
 * it is compiled well, which in a daemon it seldom is.
 */
final class TextWriter implements Appendable {
  private static final int PIECE = 32 << 10;

  /** Digits of the longest number, with its sign. */
  private static final int NUMBER = 20;

  private final OutputStream out;
  private final byte[] buffer = new byte[PIECE];
  private int at;

  /** To this stream, which stays open; {@link #flush} writes the last piece. */
  TextWriter(OutputStream out) {
    this.out = out;
  }

  /** Writes what is still here. */
  void flush() throws IOException {
    out.write(buffer, 0, at);
    at = 0;
  }

  /** Text that is UTF-8 already. */
  void write(byte[] text, int from, int length) throws IOException {
    if (length > buffer.length - at) {
      flush();
      if (length > buffer.length) {
        out.write(text, from, length);
        return;
      }
    }
    System.arraycopy(text, from, buffer, at, length);
    at += length;
  }

  @Override
  public TextWriter append(CharSequence text) throws IOException {
    byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
    write(bytes, 0, bytes.length);
    return this;
  }

  @Override
  public TextWriter append(CharSequence text, int from, int to) throws IOException {
    return append(text.subSequence(from, to));
  }

  @Override
  public TextWriter append(char c) throws IOException {
    if (c >= 0x80) {
      return append(String.valueOf(c));
    }
    if (at == buffer.length) {
      flush();
    }
    buffer[at++] = (byte) c;
    return this;
  }

  /** A whole number. */
  TextWriter append(long number) throws IOException {
    if (buffer.length - at < NUMBER) {
      flush();
    }
    at = digits(number, buffer, at);
    return this;
  }

  /**
   * Puts a whole number into an array, in at most 20 bytes.
   *
   * @return where it ends
   */
  static int digits(long number, byte[] into, int from) {
    if (number < 0) {
      byte[] text = Long.toString(number).getBytes(StandardCharsets.US_ASCII);
      System.arraycopy(text, 0, into, from, text.length);
      return from + text.length;
    }
    int end = from + 1;
    for (long rest = number; rest >= 10; rest /= 10) {
      end++;
    }
    long rest = number;
    for (int i = end - 1; i >= from; i--) {
      into[i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return end;
  }
}
