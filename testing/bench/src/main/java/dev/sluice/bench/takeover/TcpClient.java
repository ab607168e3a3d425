package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Connection.Kind;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.bench.takeover.Tally.Outcome;
import java.io.EOFException;
import java.io.IOException;
import java.net.BindException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Optional;

/** A client over TCP. It repeats nothing: only its kernel does. */
final class TcpClient extends Client {
  private static final int DIALOG_EXCHANGES = 3;

  private final SocketChannel channel;
  private final ByteBuffer answer = ByteBuffer.allocate(Messages.ANSWER_BYTES);

  /** Opens and binds the socket. */
  TcpClient(Load load, Connection connection) throws IOException {
    SocketChannel socket = SocketChannel.open(familyOf(connection));
    super(load, connection, socket);
    channel = socket;
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
  }

  @Override
  void start() {
    attempt(Outcome.REFUSED, this::connect);
  }

  private void connect() throws IOException {
    boolean connected;
    try {
      connected = channel.connect(connection.to());
    } catch (BindException _) {
      // The client's own kernel is still closing the last connection from this port: no SYN left.
      failed = true;
      close();
      return;
    }
    beginRequest();
    if (connected) {
      onConnected();
    } else {
      load.loop.watch(
          channel, SelectionKey.OP_CONNECT, () -> attempt(Outcome.REFUSED, this::onConnected));
    }
  }

  private void onConnected() throws IOException {
    if (channel.finishConnect()) {
      load.loop.watch(channel, SelectionKey.OP_READ, () -> attempt(Outcome.RESET, this::read));
      load.onConnected(this);
      attempt(Outcome.RESET, () -> ask(endsAfterNextAnswer()));
    }
  }

  private boolean endsAfterNextAnswer() {
    Kind kind = connection.kind();
    return kind == Kind.DIALOG ? answers == DIALOG_EXCHANGES - 1 : !kind.isSession();
  }

  @Override
  void ask(boolean last) throws IOException {
    beginRequest();
    int millis = load.random.nextInt(LONGEST_MILLIS + 1);
    int serverMillis =
        switch (connection.kind()) {
          case WAIT -> millis;
          case DIALOG -> millis / DIALOG_EXCHANGES;
          case UPLOAD, KEEP_ALIVE, FTP_LOGIN -> 0;
        };
    request = Messages.request(serverMillis, last, load.random.nextLong());
    if (connection.kind() == Kind.UPLOAD) {
      send(0, request.length / 2);
      later(millis, () -> send(request.length / 2, request.length));
    } else {
      send(0, request.length);
    }
  }

  private void send(int from, int to) throws IOException {
    if (channel.write(ByteBuffer.wrap(request, from, to - from)) < to - from) {
      throw new IOException("the socket's buffer is full");
    }
  }

  private void read() throws IOException {
    if (channel.read(answer) < 0) {
      throw new EOFException("closed by the server");
    }
    if (answer.hasRemaining()) {
      return;
    }
    Optional<Failure> failure = check(answer.clear().array());
    if (failure.isPresent()) {
      fail(failure.get());
    } else if (Messages.isLast(request)) {
      completeRequest();
      close();
    } else if (connection.kind().isSession()) {
      completeRequest();
      load.onIdle(this);
    } else {
      ask(endsAfterNextAnswer());
    }
  }

  @Override
  void expire(long nowNanos) {
    if (isWaitingSince(nowNanos - load.timeout.toNanos())) {
      fail(failure(Outcome.TIMED_OUT, channel.isConnected() ? "connected" : "not connected"));
    }
  }
}
