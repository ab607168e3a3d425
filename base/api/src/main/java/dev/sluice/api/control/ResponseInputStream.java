package dev.sluice.api.control;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;

/**
 * Splits the bytes from the control socket into responses, each of which is one line. The stream
 * reports end-of-file at the newline that ends a response, so a JSON parser can read it without a
 * length. {@link #next} advances to the following response.
 *
 * <p>Each {@link ControlClient.Connection} has one instance. It is not thread-safe.
 */
final class ResponseInputStream extends InputStream {
  private static final int BUFFER_BYTES = 64 << 10;

  private final InputStream in;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int position;
  private int end;

  /** Whether the current response has been read to its end. */
  private boolean atEndOfResponse = true;

  ResponseInputStream(InputStream in) {
    this.in = in;
  }

  /** Discards the rest of the current response and advances to the next one. */
  void next() throws IOException {
    transferTo(OutputStream.nullOutputStream());
    atEndOfResponse = false;
  }

  /** Returns up to {@code maxBytes} bytes from the start of the response without consuming them. */
  byte[] peek(int maxBytes) throws IOException {
    while (end - position < maxBytes && (end == position || buffer[end - 1] != '\n')) {
      fill();
    }
    return Arrays.copyOfRange(buffer, position, Math.min(end, position + maxBytes));
  }

  /**
   * Appends more bytes from the socket to the unread bytes in the buffer.
   *
   * @throws EOFException if the daemon has closed the connection
   */
  private void fill() throws IOException {
    System.arraycopy(buffer, position, buffer, 0, end - position);
    end -= position;
    position = 0;
    int more = in.read(buffer, end, buffer.length - end);
    if (more < 0) {
      throw new EOFException();
    }
    end += more;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] to, int from, int length) throws IOException {
    if (atEndOfResponse) {
      return -1;
    }
    if (position == end) {
      fill();
    }
    int stop = position + Math.min(length, end - position);
    int newline = position;
    while (newline < stop && buffer[newline] != '\n') {
      newline++;
    }
    int here = newline - position;
    System.arraycopy(buffer, position, to, from, here);
    position = newline;
    if (newline < stop) {
      position++;
      atEndOfResponse = true;
    }
    return here == 0 && atEndOfResponse ? -1 : here;
  }

  /** Blocks until the daemon has closed the connection. Call it after the last response. */
  void awaitClose() throws IOException {
    while (in.read(buffer) >= 0) {
      // Discard any further response.
    }
  }
}
