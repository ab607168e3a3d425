package dev.sluice.check.http;

import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.Arrays;

/**
 * A growing buffer for the first {@link #MAX_BYTES} of an HTTP response, which the body matchers
 * search. It discards further bytes, so that a server cannot exhaust the memory. Not thread-safe.
 */
final class BoundedBodyBuffer {
  static final int MAX_BYTES = 256 * 1024;

  private byte[] bytes = new byte[1024];
  private int length;
  private boolean truncated;

  /** Appends as many bytes as fit, without changing the position of {@code part}. */
  void feed(ByteBuffer part) {
    int n = Math.min(part.remaining(), MAX_BYTES - length);
    truncated |= n < part.remaining();
    if (length + n > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, Math.max(length + n, 2 * bytes.length)));
    }
    part.get(part.position(), bytes, length, n);
    length += n;
  }

  /** Appends one byte, if it fits. */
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

  /** Returns whether bytes of the body were discarded. */
  boolean truncated() {
    return truncated;
  }

  byte[] bytes() {
    return Arrays.copyOf(bytes, length);
  }

  String text(Charset charset) {
    return new String(bytes, 0, length, charset);
  }

  /** Returns the size as text for a message. */
  String describeSize() {
    return length + " bytes" + (truncated ? " (the rest was not kept)" : "");
  }
}
