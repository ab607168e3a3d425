package dev.sluice.check.http;

import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.Arrays;

/** The first {@link #MAX_BYTES} of a body. */
final class KeptBody {
  static final int MAX_BYTES = 256 * 1024;

  private byte[] bytes = new byte[1024];
  private int length;
  private boolean cut;

  /** Takes a portion; its position is left alone. */
  void feed(ByteBuffer part) {
    int n = Math.min(part.remaining(), MAX_BYTES - length);
    cut |= n < part.remaining();
    if (length + n > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, Math.max(length + n, 2 * bytes.length)));
    }
    part.get(part.position(), bytes, length, n);
    length += n;
  }

  /** Takes a single byte. */
  void add(byte part) {
    if (length == bytes.length && length < MAX_BYTES) {
      bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, 2 * length));
    }
    if (length < MAX_BYTES) {
      bytes[length++] = part;
    }
  }

  int length() {
    return length;
  }

  /** Whether the body was longer. */
  boolean cut() {
    return cut;
  }

  byte[] bytes() {
    return Arrays.copyOf(bytes, length);
  }

  String text(Charset charset) {
    return new String(bytes, 0, length, charset);
  }

  /** The size, in words. */
  String size() {
    return length + " bytes" + (cut ? " (the rest was not kept)" : "");
  }
}
