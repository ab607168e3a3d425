package dev.sluice.api.control;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.RequestLine;
import dev.sluice.api.request.UnknownRequestException;
import dev.sluice.linux.HeapLimit;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client connection of the control socket. It reads one JSON line at a time, passes the
 * request to the {@link DaemonApi}, and writes the response as one line, until the client
 * disconnects or stays idle for too long. A response is streamed while it is generated, so a client
 * that does not read it costs the daemon no memory.
 *
 * <p>{@link ControlAcceptor} calls {@link #run} on a thread dedicated to this client, and calls
 * {@link #endIfIdle} periodically from another thread.
 */
final class ControlClientSession {
  private static final System.Logger LOG = System.getLogger(ControlClientSession.class.getName());
  private static final AtomicBoolean STALLED_READER_LOGGED = new AtomicBoolean();
  private static final int BUFFER_BYTES = 64 << 10;

  /** A request of this length is always read, so that large ones cannot lock an operator out. */
  private static final int SHORT_REQUEST_CHARS = 64 << 10;

  /** The characters beyond that length which all sessions hold together. */
  private static final AtomicLong HELD_CHARS = new AtomicLong();

  /** This session's part of {@link #HELD_CHARS}. */
  private long heldChars;

  private final SocketChannel client;
  private final DaemonApi daemon;
  private final Duration idleTimeout;
  private final int maxRequestChars;

  /** The phase of the session, which says whether the daemon or the client has to act next. */
  private enum Turn {
    /** The daemon is working on the response. The idle timeout does not apply. */
    OURS,
    /** The daemon waits for the next request. */
    ASK,
    /** The daemon waits for the client to read the response. */
    READ
  }

  private volatile Turn phase = Turn.ASK;
  private volatile long phaseStartNanos = System.nanoTime();

  /** Whether the session was ended because no request arrived within the idle timeout. */
  private volatile boolean timedOut;

  /**
   * Creates the session for a connection that was just accepted.
   *
   * @param idleTimeout how long the client may neither send a request nor read its response
   * @param maxRequestChars the maximum length of a request
   */
  ControlClientSession(
      SocketChannel client, DaemonApi daemon, Duration idleTimeout, int maxRequestChars) {
    this.client = client;
    this.daemon = daemon;
    this.idleTimeout = idleTimeout;
    this.maxRequestChars = maxRequestChars;
  }

  /** Serves requests until one side closes the connection. Never throws. */
  void run() {
    try (client;
        var in =
            new BufferedReader(
                new LineLengthLimiter(
                    new InputStreamReader(
                        new RequestInputStream(client), StandardCharsets.UTF_8.newDecoder())))) {
      var out = new ResponseOutput();
      String line = readLine(in, out);
      while (line != null) {
        if (isCancelled(in)) {
          LOG.log(
              System.Logger.Level.INFO,
              "a command is not executed, because it timed out while the daemon was frozen");
          return;
        }
        enterPhase(Turn.OURS);
        handleRequest(line, out);
        release();
        enterPhase(Turn.ASK);
        line = readLine(in, out);
      }
      if (timedOut) {
        // If the client sends another request, it reads this as the response and learns why the
        // connection ended.
        out.fail(idleTimeoutMessage());
      }
    } catch (IOException | RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "a control client left: {0}", e.getMessage());
    } catch (Error e) {
      LOG.log(System.Logger.Level.ERROR, "a control client was left without an answer", e);
    } finally {
      release();
    }
  }

  private void release() {
    HELD_CHARS.addAndGet(-heldChars);
    heldChars = 0;
  }

  /**
   * Reads the next request. Returns null at the end of the stream, or after responding with an
   * error to a line that is too long or not UTF-8.
   */
  private @Nullable String readLine(BufferedReader in, ResponseOutput out) throws IOException {
    try {
      return in.readLine();
    } catch (CharacterCodingException _) {
      out.fail("not a request: it is not encoded in UTF-8; this connection has ended");
      return null;
    } catch (TooLongException e) {
      release();
      out.fail(e.getMessage() + "; this connection has ended");
      return null;
    }
  }

  /** Returns whether the client has cancelled the request that was just read. Does not block. */
  private static boolean isCancelled(BufferedReader in) throws IOException {
    if (!in.ready()) {
      return false;
    }
    try {
      in.mark(1);
      int next = in.read();
      in.reset();
      return next == RequestInputStream.CANCEL;
    } catch (CharacterCodingException _) {
      return false; // The next call of readLine reports this.
    }
  }

  private String idleTimeoutMessage() {
    return "no request for "
        + idleTimeout.toSeconds()
        + " s, so this connection was closed: connect again";
  }

  private void enterPhase(Turn next) {
    phaseStartNanos = System.nanoTime();
    phase = next;
  }

  /**
   * Ends the session if the client has been idle for longer than the timeout. Any thread may call
   * this method.
   */
  void endIfIdle(long now) {
    Turn current = phase;
    if (timedOut || current == Turn.OURS || now - phaseStartNanos < idleTimeout.toNanos()) {
      return;
    }
    try {
      if (current == Turn.ASK) {
        timedOut = true;
        client.shutdownInput();
        return;
      }
      if (!STALLED_READER_LOGGED.getAndSet(true)) {
        LOG.log(
            System.Logger.Level.WARNING,
            "a client of the control socket read nothing of its answer for {0} s and was cut off;"
                + " further cases are not logged",
            idleTimeout.toSeconds());
      }
      client.close();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "a control client left: {0}", e.getMessage());
    }
  }

  private void handleRequest(String line, ResponseOutput out) throws IOException {
    RequestLine parsed;
    try {
      parsed = RequestLine.read(line);
    } catch (UnknownRequestException e) {
      out.fail(e.failure());
      return;
    } catch (IllegalArgumentException e) {
      out.fail(String.valueOf(e.getMessage()));
      return;
    }
    Request request = parsed.request();
    try {
      Answer response = daemon.handle(request, parsed.network());
      try {
        response.write(out);
        out.end();
      } finally {
        response.afterSending();
      }
    } catch (RuntimeException e) {
      IOException gone = out.writeFailure;
      if (gone != null) {
        throw gone;
      }
      LOG.log(System.Logger.Level.ERROR, "control request '" + request.verb() + "' failed", e);
      out.fail("the daemon failed to answer '" + request.verb() + "': see its log");
    }
  }

  /** Buffers the responses and sends them to the client in large pieces. */
  private final class ResponseOutput extends OutputStream {
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    /** Whether a part of the current response has been sent. */
    private boolean begun;

    /** The error that ended the connection, or null while writing is still possible. */
    private @Nullable IOException writeFailure;

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      for (int at = from; at < from + length; ) {
        int here = Math.min(buffer.remaining(), from + length - at);
        buffer.put(bytes, at, here);
        at += here;
        if (!buffer.hasRemaining()) {
          send();
        }
      }
    }

    private void send() throws IOException {
      begun = true;
      buffer.flip();
      try {
        while (buffer.hasRemaining()) {
          enterPhase(Turn.READ);
          client.write(buffer);
        }
      } catch (IOException e) {
        writeFailure = e;
        throw e;
      } finally {
        enterPhase(Turn.OURS);
      }
      buffer.clear();
    }

    /** Terminates the current response with a newline and sends the rest of it. */
    void end() throws IOException {
      write('\n');
      send();
      begun = false;
    }

    /**
     * Sends an error response. If a part of another response has been sent, the connection is
     * aborted instead.
     */
    void fail(String why) throws IOException {
      fail(new Failure(why));
    }

    void fail(Failure failure) throws IOException {
      if (begun) {
        throw new IOException("broken off: " + failure.error());
      }
      buffer.clear();
      Answer.of(failure).write(this);
      end();
    }
  }

  private static final class TooLongException extends IOException {
    private static final long serialVersionUID = 1L;

    TooLongException(String reason) {
      super(reason);
    }
  }

  /**
   * Fails the connection when a line is too long, alone or together with those of other clients.
   */
  private final class LineLengthLimiter extends Reader {
    private final Reader in;
    private int sinceNewline;

    LineLengthLimiter(Reader in) {
      this.in = in;
    }

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
      int n = in.read(buffer, offset, length);
      for (int i = offset; i < offset + n; i++) {
        sinceNewline = buffer[i] == '\n' ? 0 : sinceNewline + 1;
      }
      if (sinceNewline > maxRequestChars) {
        throw new TooLongException("a request may have at most " + maxRequestChars + " characters");
      }
      long more = sinceNewline - SHORT_REQUEST_CHARS - heldChars;
      if (more > 0) {
        heldChars += more;
        HeapLimit heap = HeapLimit.OF_PROCESS;
        if (HELD_CHARS.addAndGet(more) > heap.inputBytes()) {
          throw new TooLongException(
              "the requests that are arriving do not fit into " + heap.describe());
        }
      }
      return n;
    }

    @Override
    public boolean ready() throws IOException {
      return in.ready();
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
