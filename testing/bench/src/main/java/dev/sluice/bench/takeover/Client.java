package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Connection.Origin;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.bench.takeover.Tally.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.NetworkChannel;
import java.nio.channels.SelectableChannel;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The client's end of one TCP connection or UDP flow in the takeover and pairwise benchmarks. It
 * sends requests, validates each response and the server that sent it, and counts the result in a
 * {@link Tally}.
 *
 * <p>A short connection counts as one request, whereas each exchange of a long-lived session counts
 * separately. However the connection ends, the current request is counted as answered or as failed.
 * A {@link Load} creates the clients, and they run on the thread of the {@link TrafficLoop}.
 */
abstract sealed class Client permits TcpClient, UdpClient {
  /** The maximum time that a request deliberately takes, apart from its round trips. */
  static final int MAX_REQUEST_MILLIS = 300;

  /** Work that can fail as a socket does. */
  interface Step {
    void run() throws IOException;
  }

  /**
   * A response of a server. The times are those of {@link System#nanoTime}.
   *
   * @param firstNanos when the client connected, or with persistence, when it connected for the
   *     first time
   * @param begunNanos when the request began
   */
  record Response(int server, long firstNanos, long begunNanos) {}

  final Connection connection;
  final Load load;
  final long openedNanos = System.nanoTime();
  private final NetworkChannel channel;

  /** The last answer on this connection, or on the FTP session that it belongs to. */
  @Nullable Response lastResponse;

  byte[] request = new byte[Messages.REQUEST_BYTES];
  int responses;
  boolean failed;
  private Tally.Cell cell;
  private long begunNanos;
  private boolean waiting;

  Client(Load load, Connection connection, NetworkChannel channel) throws IOException {
    this.load = load;
    this.channel = channel;
    cell = load.tally().cell(connection.target());
    try {
      ((SelectableChannel) channel).configureBlocking(false);
      channel.setOption(StandardSocketOptions.SO_REUSEADDR, connection.from().getPort() != 0);
      var local = (InetSocketAddress) channel.bind(connection.from()).getLocalAddress();
      this.connection = connection.boundTo(local);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  static ProtocolFamily familyOf(Connection connection) {
    return connection.from().getAddress() instanceof Inet4Address
        ? StandardProtocolFamily.INET
        : StandardProtocolFamily.INET6;
  }

  /** Connects, and sends the first request. */
  abstract void start();

  /** Sends a request; after the answer to the last one, the connection ends. */
  abstract void sendRequest(boolean last) throws IOException;

  /** Fails the current request if it has taken too long. */
  abstract void expire(long nowNanos);

  /** Sends the next request of a session after a pause, unless the connection has ended by then. */
  void sendRequestLater(int millis, boolean last) {
    later(millis, () -> sendRequest(last));
  }

  /** Begins a request unless one is under way. */
  void beginRequest() {
    if (!waiting) {
      waiting = true;
      begunNanos = System.nanoTime();
      cell = load.tally().cell(connection.target());
      cell.begun++;
    }
  }

  void completeRequest() {
    waiting = false;
    cell.onResponse(System.nanoTime() - begunNanos);
  }

  /** Whether a request that began before this time still has no answer. */
  boolean isWaitingSince(long nanos) {
    return waiting && begunNanos - nanos < 0;
  }

  /** Checks every byte of an answer, and the server that it came from. */
  Optional<Failure> check(byte[] response) {
    Target target = connection.target();
    if (!waiting || !Messages.isResponseTo(response, request)) {
      return Optional.of(failure(Outcome.WRONG_ANSWER, "not the answer to this request"));
    }
    if (Messages.proxyVersionOf(response) != target.proxyVersion()) {
      String why = "the server got PROXY version " + Messages.proxyVersionOf(response);
      return Optional.of(failure(Outcome.WRONG_ANSWER, why));
    }
    if (target.showsClient()
        && !Arrays.equals(Messages.clientOf(response), Messages.client(connection.from()))) {
      return Optional.of(failure(Outcome.WRONG_ANSWER, "the server saw another client"));
    }
    boolean remembered =
        responses == 0 && target.isPersistent() && connection.origin() != Origin.FTP_DATA;
    Response before = remembered ? load.lastResponseTo(connection) : lastResponse;
    long opened = remembered ? load.firstOpenedNanos(this) : openedNanos;
    long first = before == null ? opened : Math.min(before.firstNanos(), opened);
    var now = new Response(Messages.serverOf(response), first, begunNanos);
    if (remembered) {
      load.remember(connection, now);
    }
    responses++;
    lastResponse = now;
    if (before == null || before.server() == now.server()) {
      return Optional.empty();
    }
    String why = "server %d answered instead of %d".formatted(now.server(), before.server());
    long since = Math.min(before.begunNanos(), begunNanos);
    return Optional.of(
        new Failure(Outcome.OTHER_SERVER, why, connection, before.server(), first, since));
  }

  /** Describes a failure of the current request at this moment, without counting it. */
  Failure failure(Outcome outcome, String why) {
    return new Failure(
        outcome,
        "%s, after %d answers".formatted(why, responses),
        connection,
        lastResponse == null ? 0 : lastResponse.server(),
        openedNanos,
        begunNanos);
  }

  /** Counts a failure, and leaves the connection open. */
  void count(Failure failure) {
    beginRequest(); // a break between two requests fails the next one
    waiting = false;
    failed = true;
    cell.failures.add(failure);
  }

  void fail(Failure failure) {
    count(failure);
    close();
  }

  void later(int millis, Step step) {
    load.loop.after(millis * TrafficLoop.MILLISECOND, () -> attempt(Outcome.RESET, step));
  }

  void attempt(Outcome ifItFails, Step step) {
    try {
      if (isOpen()) {
        step.run();
      }
    } catch (IOException e) {
      fail(failure(ifItFails, String.valueOf(e.getMessage())));
    }
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    load.remove(this);
  }
}
