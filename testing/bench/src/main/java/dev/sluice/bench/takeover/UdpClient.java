package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.bench.takeover.Tally.Outcome;
import java.io.IOException;
import java.net.PortUnreachableException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.time.Duration;
import java.util.Arrays;

/**
 * A {@link Client} that uses UDP, on the thread of the {@link TrafficLoop}. It sends each request
 * only once, so every lost datagram counts as a failure. After a failure, a session continues from
 * the same port.
 */
final class UdpClient extends Client {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final DatagramChannel channel;
  private final ByteBuffer response = ByteBuffer.allocate(Messages.RESPONSE_BYTES + 1);

  /** Opens and binds the socket. */
  UdpClient(Load load, Connection connection) throws IOException {
    DatagramChannel socket = DatagramChannel.open(familyOf(connection));
    super(load, connection, socket);
    channel = socket;
  }

  @Override
  void start() {
    attempt(
        Outcome.REFUSED,
        () -> {
          // A connected socket ignores answers from any other address.
          channel.connect(connection.to());
          load.loop.watch(channel, SelectionKey.OP_READ, () -> attempt(Outcome.RESET, this::read));
          load.onConnected(this);
          sendRequest(!connection.kind().isSession());
        });
  }

  @Override
  void sendRequest(boolean last) throws IOException {
    beginRequest();
    request = Messages.request(0, last, load.random.nextLong());
    int _ = channel.write(ByteBuffer.wrap(request));
  }

  private void read() throws IOException {
    try {
      if (channel.read(response.clear()) > 0 && isWaitingSince(System.nanoTime())) {
        check(Arrays.copyOf(response.array(), response.position()))
            .ifPresentOrElse(this::count, this::completeRequest);
        proceed();
      }
    } catch (PortUnreachableException _) {
      if (isWaitingSince(System.nanoTime())) {
        failAndProceed(failure(Outcome.REFUSED, "port unreachable"));
      }
    }
  }

  @Override
  void expire(long nowNanos) {
    if (isWaitingSince(nowNanos - TIMEOUT.toNanos())) {
      failAndProceed(failure(Outcome.TIMED_OUT, "no answer"));
    }
  }

  private void failAndProceed(Failure failure) {
    count(failure);
    proceed();
  }

  private void proceed() {
    if (Messages.isLast(request)) {
      close();
    } else {
      load.onIdle(this);
    }
  }
}
