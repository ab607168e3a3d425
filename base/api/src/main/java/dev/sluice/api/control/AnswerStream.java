package dev.sluice.api.control;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;

/**
 * The answers on a connection, one after the other: the stream ends where an answer's line does.
 */
final class AnswerStream extends InputStream {
  private static final int BUFFER = 64 << 10;

  private final InputStream in;
  private final byte[] buffer = new byte[BUFFER];
  private int at;
  private int end;

  /** Whether the answer has been read to its end. */
  private boolean over = true;

  AnswerStream(InputStream in) {
    this.in = in;
  }

  /** Goes on to the next answer, past what is left of this one. */
  void next() throws IOException {
    transferTo(OutputStream.nullOutputStream());
    over = false;
  }

  /** At most so many bytes from the start of the answer, which stay to be read. */
  byte[] peek(int most) throws IOException {
    while (end - at < most && (end == at || buffer[end - 1] != '\n')) {
      fill();
    }
    return Arrays.copyOfRange(buffer, at, Math.min(end, at + most));
  }

  /**
   * Reads more bytes behind those that wait.
   *
   * @throws EOFException when the daemon has closed the connection
   */
  private void fill() throws IOException {
    System.arraycopy(buffer, at, buffer, 0, end - at);
    end -= at;
    at = 0;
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
    if (over) {
      return -1;
    }
    if (at == end) {
      fill();
    }
    int stop = at + Math.min(length, end - at);
    int newline = at;
    while (newline < stop && buffer[newline] != '\n') {
      newline++;
    }
    int here = newline - at;
    System.arraycopy(buffer, at, to, from, here);
    at = newline;
    if (newline < stop) {
      at++;
      over = true;
    }
    return here == 0 && over ? -1 : here;
  }

  /** After the last answer: waits until the daemon has closed the connection. */
  void awaitClose() throws IOException {
    while (in.read(buffer) >= 0) {
      // An answer that nobody waits for.
    }
  }
}
