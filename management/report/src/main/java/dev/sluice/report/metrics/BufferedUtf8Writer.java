package dev.sluice.report.metrics;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/**
 * A buffered UTF-8 writer for metrics. It streams the text in large chunks, because the whole text
 * may not fit into memory. It is written to be fast even before the JIT compiler has optimized it,
 * which seldom happens to this code in a daemon. It is not thread-safe.
 */
final class BufferedUtf8Writer implements Appendable {
  private static final int BUFFER_BYTES = 32 << 10;

  /** The maximum length of a {@code long} in decimal, including its sign. */
  private static final int MAX_NUMBER_BYTES = 20;

  private final OutputStream out;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int at;

  /**
   * Creates a writer that never closes the stream. The caller must call {@link #flush} at the end.
   */
  BufferedUtf8Writer(OutputStream out) {
    this.out = out;
  }

  /** Writes the buffered bytes to the stream. */
  void flush() throws IOException {
    out.write(buffer, 0, at);
    at = 0;
  }

  /** Writes bytes that are already encoded as UTF-8. */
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
  public BufferedUtf8Writer append(CharSequence text) throws IOException {
    byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
    write(bytes, 0, bytes.length);
    return this;
  }

  @Override
  public BufferedUtf8Writer append(CharSequence text, int from, int to) throws IOException {
    return append(text.subSequence(from, to));
  }

  @Override
  public BufferedUtf8Writer append(char c) throws IOException {
    if (c >= 0x80) {
      return append(String.valueOf(c));
    }
    if (at == buffer.length) {
      flush();
    }
    buffer[at++] = (byte) c;
    return this;
  }

  /** Writes an integer in decimal. */
  BufferedUtf8Writer append(long number) throws IOException {
    if (buffer.length - at < MAX_NUMBER_BYTES) {
      flush();
    }
    at = digits(number, buffer, at);
    return this;
  }

  /**
   * Formats an integer into an array, in at most 20 bytes.
   *
   * @return the index after the last byte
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
