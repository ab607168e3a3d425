package dev.sluice.api.control;

import dev.sluice.api.Api;
import dev.sluice.api.Failure;
import dev.sluice.api.LongText;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.DaemonSocket.StuckDaemonException;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.RequestLine;
import io.avaje.json.JsonIoException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A command's side of the control socket. */
public final class ControlClient {
  /** The service file of the packages. */
  private static final Path UNIT = Path.of("/usr/lib/systemd/system/sluice.service");

  /** Enough of an answer for the name of its first field. */
  private static final int PEEK_BYTES = 64;

  private ControlClient() {}

  /** No answer from a daemon; the message says why and what to do. */
  public static final class NoDaemonException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean forbidden;
    private final boolean absent;
    private final transient @Nullable StuckDaemon standstill;

    NoDaemonException(String message, boolean forbidden) {
      this(message, forbidden, false);
    }

    NoDaemonException(String message, boolean forbidden, boolean absent) {
      super(message);
      this.forbidden = forbidden;
      this.absent = absent;
      this.standstill = null;
    }

    NoDaemonException(StuckDaemon standstill, String consequence) {
      super(standstill.sentence() + consequence);
      this.forbidden = false;
      this.absent = false;
      this.standstill = standstill;
    }

    /** Whether nobody listens at all, so that nothing was asked. */
    public boolean absent() {
      return absent;
    }

    /** Whether there is one, and the caller may not talk to it. */
    public boolean forbidden() {
      return forbidden;
    }

    /** The reason why the daemon's process does not answer; null: none is known. */
    public @Nullable StuckDaemon standstill() {
      return standstill;
    }
  }

  /** The daemon answers that it cannot or will not do what it was asked; the message says why. */
  public static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean unknown;
    private final boolean absent;

    RefusedException(Failure failure) {
      super(failure.error());
      this.unknown = failure.unknown();
      this.absent = failure.absent();
    }

    /** Whether the daemon does not know the request: it is older than this command. */
    public boolean unknown() {
      return unknown;
    }

    /** Whether there is no such object. */
    public boolean absent() {
      return absent;
    }
  }

  /**
   * Connects to the daemon of this runtime directory: by the monitors' socket, where the other one
   * is closed to us.
   */
  public static Connection open(RuntimeDir runtime) throws NoDaemonException {
    return open(runtime, null);
  }

  /**
   * Connects to the daemon of this runtime directory, if it is in a certain network.
   *
   * @param network the namespace that the daemon must be in to answer; null: any
   */
  public static Connection open(RuntimeDir runtime, @Nullable String network)
      throws NoDaemonException {
    try {
      // Such a link leads to one of several daemons, which a command must not reach by chance.
      if (!runtime.asked() && Files.isSymbolicLink(runtime.controlSocket())) {
        throw new NoSuchFileException(runtime.controlSocket().toString());
      }
      return new Connection(
          runtime, network, DaemonSocket.open(runtime.controlSocket(), runtime.pidFile()));
    } catch (StuckDaemonException e) {
      throw new NoDaemonException(e.what(), "");
    } catch (IOException e) {
      if (forbidden(e)) {
        try {
          return new Connection(
              runtime, network, DaemonSocket.open(runtime.monitorSocket(), runtime.pidFile()));
        } catch (IOException alsoClosed) {
          // The first one says more.
        }
      }
      throw new NoDaemonException(
          explain(runtime, e), forbidden(e), !forbidden(e) && absent(runtime, e));
    }
  }

  /** A connection; the daemon keeps it open as long as it is used. */
  public static final class Connection implements AutoCloseable {
    private final RuntimeDir runtime;
    private final @Nullable String network;
    private final DaemonSocket socket;
    private final AnswerStream in;

    private Connection(RuntimeDir runtime, @Nullable String network, DaemonSocket socket) {
      this.runtime = runtime;
      this.network = network;
      this.socket = socket;
      this.in = new AnswerStream(socket);
    }

    /** The daemon's answer as a record; waits for it as long as the daemon's process runs. */
    public <T> T ask(Request request, Class<T> answer) throws NoDaemonException, RefusedException {
      return asked(request, in -> Api.read(answer, in));
    }

    /** The daemon's answer as it comes: one line of JSON. */
    public String ask(Request request) throws NoDaemonException, RefusedException {
      return asked(request, in -> new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }

    /** Copies the daemon's answer while it arrives: one line of JSON, without its newline. */
    public void copy(Request request, OutputStream to) throws NoDaemonException, RefusedException {
      long _ = asked(request, in -> in.transferTo(to));
    }

    /** Copies a text of the daemon while it arrives: its metrics, or what a command prints. */
    public void copyText(Request request, OutputStream to)
        throws NoDaemonException, RefusedException {
      boolean _ =
          asked(
              request,
              in -> {
                LongText.copy(in, to);
                return true;
              });
    }

    private <T> T asked(Request request, Reading<T> reading)
        throws NoDaemonException, RefusedException {
      try {
        in.next();
        send((new RequestLine(request, network).toJson() + "\n").getBytes(StandardCharsets.UTF_8));
        if (isFailure()) {
          throw new RefusedException(Api.read(Failure.class, in));
        }
        return reading.read(in);
      } catch (JsonIoException e) {
        throw unanswered(
            request, e.getCause() instanceof IOException cause ? cause : new IOException(e));
      } catch (IOException e) {
        throw unanswered(request, e);
      }
    }

    /** Whether the answer that comes is a {@link Failure}; others are copied while they arrive. */
    private boolean isFailure() throws IOException {
      return "error".equals(Api.firstField(in.peek(PEEK_BYTES)));
    }

    private NoDaemonException unanswered(Request request, IOException e) {
      return switch (e) {
        case EOFException _ ->
            new NoDaemonException(
                "the daemon closed "
                    + runtime.controlSocket()
                    + " without an answer, or in the middle of one: it may be stopping; see its log",
                false);
        case StuckDaemonException still ->
            new NoDaemonException(
                still.what(),
                request instanceof Request.Order
                        || request instanceof Request.Change
                        || request instanceof Request.Switchover
                        || request instanceof Request.Director
                    ? ". It will still execute the command then"
                    : "");
        default -> new NoDaemonException(explain(runtime, e), forbidden(e));
      };
    }

    private void send(byte[] line) throws IOException {
      try {
        socket.write(ByteBuffer.wrap(line));
      } catch (StuckDaemonException e) {
        throw e;
      } catch (IOException e) {
        // A daemon that has ended the connection has said why.
        if (!isFailure()) {
          throw e;
        }
      }
    }

    /** Makes something of an answer. */
    private interface Reading<T> {
      T read(InputStream answer) throws IOException;
    }

    /** Waits until the daemon has ended, at most this long; answers whether it has. */
    public boolean awaitEnd(Duration patience) {
      socket.waitOn();
      var reader = Thread.ofVirtual().start(this::awaitClose);
      try {
        return reader.join(patience);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }

    private void awaitClose() {
      try {
        in.awaitClose();
      } catch (IOException e) {
        // Reset: that is an end, too.
      }
    }

    @Override
    public void close() {
      try {
        socket.close();
      } catch (IOException e) {
        // Nothing more was to be said on it.
      }
    }
  }

  private static boolean forbidden(IOException e) {
    return String.valueOf(e.getMessage()).contains("Permission denied")
        || e instanceof AccessDeniedException;
  }

  private static boolean absent(RuntimeDir runtime, IOException e) {
    return e instanceof ConnectException
        || e instanceof NoSuchFileException
        || String.valueOf(e.getMessage()).contains("No such file")
        || !Files.exists(runtime.controlSocket());
  }

  /** Whether the daemon of a runtime directory is that of the installed service. */
  public static boolean isService(RuntimeDir runtime) {
    return !runtime.asked() && Files.exists(UNIT);
  }

  private static String explain(RuntimeDir runtime, IOException e) {
    var path = runtime.controlSocket();
    String text = String.valueOf(e.getMessage());
    if (forbidden(e)) {
      return "no permission for "
          + path
          + ": run as root or as a member of the group that owns the socket";
    }
    if (absent(runtime, e)) {
      return "no daemon answers at "
          + path
          + ": "
          + howToStart(isService(runtime), runtime.asked());
    }
    return "cannot talk to the daemon at " + path + ": " + text;
  }

  /**
   * Advice for a missing daemon. A unit may be installed at another path than the package's, so
   * systemd comes first unless the user has named a runtime directory, which the unit does not use.
   */
  static String howToStart(boolean packagedService, boolean namedDirectory) {
    if (packagedService) {
      return "'systemctl status sluice' says why, 'systemctl start sluice' starts it";
    }
    return "start one "
        + (namedDirectory
            ? ""
            : "with 'systemctl start sluice' if sluice is installed as a service, otherwise ")
        + "with 'sluice run -f FILE' (in the foreground), or name another with --runtime-dir DIR";
  }
}
