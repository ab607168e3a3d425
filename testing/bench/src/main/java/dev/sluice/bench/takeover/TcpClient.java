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

/**
 * A {@link Client} that uses a non-blocking TCP connection, on the thread of the {@link
 * TrafficLoop}. It never retries a request; only its kernel retransmits. The connection's kind
 * decides which side pauses during a request.
 */
final class TcpClient extends Client {
  private static final int DIALOG_EXCHANGES = 3;

  private final SocketChannel channel;
  private final ByteBuffer response = ByteBuffer.allocate(Messages.RESPONSE_BYTES);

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
      // The client's kernel is still closing the previous connection from this port, so no SYN was
      // sent.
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
      attempt(Outcome.RESET, () -> sendRequest(endsAfterNextResponse()));
    }
  }

  private boolean endsAfterNextResponse() {
    Kind kind = connection.kind();
    return kind == Kind.DIALOG ? responses == DIALOG_EXCHANGES - 1 : !kind.isSession();
  }

  @Override
  void sendRequest(boolean last) throws IOException {
    beginRequest();
    int millis = load.random.nextInt(MAX_REQUEST_MILLIS + 1);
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
    if (channel.read(response) < 0) {
      throw new EOFException("closed by the server");
    }
    if (response.hasRemaining()) {
      return;
    }
    Optional<Failure> failure = check(response.clear().array());
    if (failure.isPresent()) {
      fail(failure.get());
    } else if (Messages.isLast(request)) {
      completeRequest();
      close();
    } else if (connection.kind().isSession()) {
      completeRequest();
      load.onIdle(this);
    } else {
      sendRequest(endsAfterNextResponse());
    }
  }

  @Override
  void expire(long nowNanos) {
    if (isWaitingSince(nowNanos - load.timeout.toNanos())) {
      fail(failure(Outcome.TIMED_OUT, channel.isConnected() ? "connected" : "not connected"));
    }
  }
}
