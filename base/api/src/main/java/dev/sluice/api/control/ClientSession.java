package dev.sluice.api.control;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.RequestLine;
import dev.sluice.api.request.UnknownRequestException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One client: its requests are answered in order until it leaves, or does nothing for too long. An
 * answer is sent while it is made, so one that nobody reads is no burden.
 */
final class ClientSession {
  private static final System.Logger LOG = System.getLogger(ClientSession.class.getName());
  private static final AtomicBoolean LOGGED = new AtomicBoolean();
  private static final int BUFFER = 64 << 10;

  private final SocketChannel client;
  private final DaemonApi daemon;
  private final Duration patience;
  private final int longest;

  /** The side whose turn it is. */
  private enum Turn {
    /** The client waits for the answer. */
    OURS,
    /** The client may ask. */
    ASK,
    /** The client is to read its answer. */
    READ
  }

  private volatile Turn turn = Turn.ASK;
  private volatile long since = System.nanoTime();

  /** Whether nothing was asked for too long. */
  private volatile boolean ended;

  /**
   * A client that has just come.
   *
   * @param patience for one that neither asks nor reads its answer
   * @param longest characters of a request
   */
  ClientSession(SocketChannel client, DaemonApi daemon, Duration patience, int longest) {
    this.client = client;
    this.daemon = daemon;
    this.patience = patience;
    this.longest = longest;
  }

  /** Until one side ends it; never throws. */
  void run() {
    try (client;
        var in =
            new BufferedReader(new Bounded(Channels.newReader(client, StandardCharsets.UTF_8)))) {
      var out = new Sending();
      String line = readLine(in, out);
      while (line != null) {
        await(Turn.OURS);
        answer(line, out);
        await(Turn.ASK);
        line = readLine(in, out);
      }
      if (ended) {
        // A client that asks after all learns why.
        out.fail(late());
      }
    } catch (IOException | RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "a control client left: {0}", e.getMessage());
    } catch (Error e) {
      LOG.log(System.Logger.Level.ERROR, "a control client was left without an answer", e);
    }
  }

  /** The next request; null: there is none, or none that can be read. */
  private static @Nullable String readLine(BufferedReader in, Sending out) throws IOException {
    try {
      return in.readLine();
    } catch (CharacterCodingException _) {
      out.fail("not a request: it is not encoded in UTF-8; this connection has ended");
      return null;
    }
  }

  private String late() {
    return "no request for "
        + patience.toSeconds()
        + " s, so this connection was closed: connect again";
  }

  private void await(Turn next) {
    since = System.nanoTime();
    turn = next;
  }

  /** Ends it when the client has done nothing for too long; any thread may call it. */
  void endIfIdle(long now) {
    Turn of = turn;
    if (ended || of == Turn.OURS || now - since < patience.toNanos()) {
      return;
    }
    try {
      if (of == Turn.ASK) {
        ended = true;
        client.shutdownInput();
        return;
      }
      if (!LOGGED.getAndSet(true)) {
        LOG.log(
            System.Logger.Level.WARNING,
            "a client of the control socket read nothing of its answer for {0} s and was cut off;"
                + " further cases are not logged",
            patience.toSeconds());
      }
      client.close();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "a control client left: {0}", e.getMessage());
    }
  }

  private void answer(String line, Sending out) throws IOException {
    RequestLine asked;
    try {
      asked = RequestLine.read(line);
    } catch (UnknownRequestException e) {
      out.fail(e.failure());
      return;
    } catch (IllegalArgumentException e) {
      out.fail(String.valueOf(e.getMessage()));
      return;
    }
    Request request = asked.request();
    try {
      Answer answer = daemon.answer(request, asked.network());
      try {
        answer.write(out);
        out.end();
      } finally {
        answer.afterSending();
      }
    } catch (RuntimeException e) {
      IOException gone = out.gone;
      if (gone != null) {
        throw gone;
      }
      LOG.log(System.Logger.Level.ERROR, "control request '" + request.verb() + "' failed", e);
      out.fail("the daemon failed to answer '" + request.verb() + "': see its log");
    }
  }

  /** Sends answers to the client, in large pieces. */
  private final class Sending extends OutputStream {
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER);

    /** Whether a part of this answer is out. */
    private boolean begun;

    /** Why nothing can be sent any more; null: it can. */
    private @Nullable IOException gone;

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
          await(Turn.READ);
          client.write(buffer);
        }
      } catch (IOException e) {
        gone = e;
        throw e;
      } finally {
        await(Turn.OURS);
      }
      buffer.clear();
    }

    /** Ends the line of an answer. */
    void end() throws IOException {
      write('\n');
      send();
      begun = false;
    }

    /** Says why there is no answer; one that has begun can only be broken off. */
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

  /** Ends a connection that sends without a newline for too long. */
  private final class Bounded extends Reader {
    private final Reader in;
    private int sinceNewline;

    Bounded(Reader in) {
      this.in = in;
    }

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
      int n = in.read(buffer, offset, length);
      for (int i = offset; i < offset + n; i++) {
        sinceNewline = buffer[i] == '\n' ? 0 : sinceNewline + 1;
      }
      if (sinceNewline > longest) {
        throw new IOException("request longer than " + longest + " characters");
      }
      return n;
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
