package dev.sluice.sync.driver;

import dev.sluice.sync.codec.FrameReader;
import dev.sluice.sync.codec.FrameWriter;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.Transport;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;

/**
 * A connection to another director. One thread reads and writes; any other may watch and close it.
 */
final class PeerLink implements Transport, AutoCloseable {
  private static final long MILLI = 1_000_000;

  private final Socket plain;
  private final Socket secured;
  private final InputStream in;
  private final FrameReader reader = new FrameReader();
  private final FrameWriter writer;

  /** Why somebody else closed it; empty: nobody did. */
  private volatile String ended = "";

  /** When the current write began; 0: there is none. */
  private volatile long writingSince;

  /**
   * Wraps a connection.
   *
   * @param plain the socket below TLS
   */
  PeerLink(Socket plain, Socket secured) throws IOException {
    this.plain = plain;
    this.secured = secured;
    this.in = secured.getInputStream();
    this.writer = new FrameWriter(new Watched(secured.getOutputStream()));
  }

  Socket secured() {
    return secured;
  }

  @Override
  public void write(Message message) throws IOException {
    writer.write(message);
  }

  @Override
  public void flush() throws IOException {
    writer.flush();
  }

  /**
   * The next message.
   *
   * @throws SocketTimeoutException there is none within that time
   */
  Message read(long patienceNanos) throws IOException {
    long until = System.nanoTime() + patienceNanos;
    while (true) {
      Message message = reader.next();
      if (message != null) {
        return message;
      }
      long left = until - System.nanoTime();
      if (left <= 0) {
        throw new SocketTimeoutException();
      }
      secured.setSoTimeout((int) (left / MILLI) + 1);
      reader.fill(in);
    }
  }

  /**
   * The next message, however long it takes on a slow link, unless nothing at all comes for so
   * long.
   */
  Message readUnlessSilent(long silenceNanos) throws IOException {
    secured.setSoTimeout((int) (silenceNanos / MILLI) + 1);
    Message message = reader.next();
    while (message == null) {
      reader.fill(in);
      message = reader.next();
    }
    return message;
  }

  /** Says why it ends, and gives the other side a moment to hear it. */
  @Override
  public void end(String reason) throws IOException {
    say(new Message.Bye(reason));
    long until = System.nanoTime() + 1_000 * MILLI;
    while (System.nanoTime() - until < 0) {
      Message _ = read(until - System.nanoTime());
    }
  }

  /** Whether the other side has taken nothing for so long, though there was something. */
  boolean stalled(long nanos) {
    long since = writingSince;
    return since != 0 && System.nanoTime() - since > nanos;
  }

  @Override
  public void close(String reason) {
    ended = reason;
    close();
  }

  /** Why it ended, given the exception that its thread got. */
  String reason(IOException seen) {
    return ended.isEmpty() ? FailureReasons.of(seen) : ended;
  }

  /**
   * Closes without TLS's closing message, which would have to wait for a side that reads nothing.
   */
  @Override
  public void close() {
    close(plain);
  }

  static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException _) {
      // It is closed all the same.
    }
  }

  /** Records how long a write takes. */
  private final class Watched extends OutputStream {
    private final OutputStream to;

    Watched(OutputStream to) {
      this.to = to;
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      writingSince = System.nanoTime() | 1;
      try {
        to.write(bytes, from, length);
      } finally {
        writingSince = 0;
      }
    }

    @Override
    public void flush() throws IOException {
      to.flush();
    }
  }
}
