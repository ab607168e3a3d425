package dev.sluice.sync.driver;

import dev.sluice.sync.codec.FrameReader;
import dev.sluice.sync.codec.FrameWriter;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.SyncMessageSink;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;

/**
 * A TLS connection to another director, which reads and writes sync messages with blocking I/O.
 *
 * <p>One thread (a {@link SyncSenderTask} or a {@link SyncReceiverTask}) does all reads and writes.
 * Any other thread may check whether a write has stalled, and may close the link.
 */
final class PeerLink implements SyncMessageSink, AutoCloseable {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Socket plain;
  private final Socket secured;
  private final InputStream in;
  private final FrameReader reader = new FrameReader();
  private final FrameWriter writer;

  /** The reason for which another thread has closed the link; empty if none has. */
  private volatile String closeReason = "";

  /** The time at which the current write began; 0 if no write is in progress. */
  private volatile long writeStartNanos;

  /**
   * Wraps a connection whose TLS handshake is complete.
   *
   * @param plain the TCP socket underneath {@code secured}
   */
  PeerLink(Socket plain, Socket secured) throws IOException {
    this.plain = plain;
    this.secured = secured;
    this.in = secured.getInputStream();
    this.writer = new FrameWriter(new TimedOutputStream(secured.getOutputStream()));
  }

  Socket secured() {
    return secured;
  }

  @Override
  public void write(SyncMessage message) throws IOException {
    writer.write(message);
  }

  @Override
  public void flush() throws IOException {
    writer.flush();
  }

  /**
   * Reads the next message.
   *
   * @throws SocketTimeoutException if the whole message does not arrive within the timeout
   */
  SyncMessage read(long timeoutNanos) throws IOException {
    long deadline = System.nanoTime() + timeoutNanos;
    while (true) {
      SyncMessage message = reader.next();
      if (message != null) {
        return message;
      }
      long remainingNanos = deadline - System.nanoTime();
      if (remainingNanos <= 0) {
        throw new SocketTimeoutException();
      }
      secured.setSoTimeout((int) (remainingNanos / NANOS_PER_MILLI) + 1);
      reader.fill(in);
    }
  }

  /**
   * Reads the next message, however long it takes on a slow network. Times out only if no bytes at
   * all arrive for the given time.
   */
  SyncMessage readWithIdleTimeout(long idleTimeoutNanos) throws IOException {
    secured.setSoTimeout((int) (idleTimeoutNanos / NANOS_PER_MILLI) + 1);
    SyncMessage message = reader.next();
    while (message == null) {
      reader.fill(in);
      message = reader.next();
    }
    return message;
  }

  /** Sends the reason for closing, and gives the other side up to a second to receive it. */
  @Override
  public void sendBye(String reason) throws IOException {
    send(new SyncMessage.Bye(reason));
    long deadline = System.nanoTime() + 1_000 * NANOS_PER_MILLI;
    while (System.nanoTime() - deadline < 0) {
      SyncMessage _ = read(deadline - System.nanoTime());
    }
  }

  /**
   * Returns whether a write has been blocked for longer than the timeout, because the other side is
   * not reading.
   */
  boolean isWriteStalled(long timeoutNanos) {
    long since = writeStartNanos;
    return since != 0 && System.nanoTime() - since > timeoutNanos;
  }

  @Override
  public void close(String reason) {
    closeReason = reason;
    close();
  }

  /**
   * Returns why the link has ended: the reason that was passed to {@code close}, or else a
   * description of the exception.
   */
  String failureReason(IOException failure) {
    return closeReason.isEmpty() ? SyncLinkErrorFormatter.of(failure) : closeReason;
  }

  /**
   * Closes the TCP socket without a TLS close_notify, which would block if the other side is not
   * reading.
   */
  @Override
  public void close() {
    close(plain);
  }

  static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException _) {
      // The socket is closed despite the exception.
    }
  }

  /** Records when each write begins, so that another thread can detect a stalled write. */
  private final class TimedOutputStream extends OutputStream {
    private final OutputStream delegate;

    TimedOutputStream(OutputStream delegate) {
      this.delegate = delegate;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      // The lowest bit is set because 0 means that no write is in progress.
      writeStartNanos = System.nanoTime() | 1;
      try {
        delegate.write(bytes, offset, length);
      } finally {
        writeStartNanos = 0;
      }
    }

    @Override
    public void flush() throws IOException {
      delegate.flush();
    }
  }
}
