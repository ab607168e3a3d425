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
 * A client's end of a connection. It counts as one request, except that each answer in a session
 * does. Every way to close it ends the current request as answered or as failed.
 */
abstract sealed class Client permits TcpClient, UdpClient {
  /** A request takes up to so long, besides its round trips. */
  static final int LONGEST_MILLIS = 300;

  /** Work that can fail as a socket does. */
  interface Step {
    void run() throws IOException;
  }

  /**
   * A server has answered; the times are those of {@link System#nanoTime}.
   *
   * @param firstNanos when the client first came, with persistence; else when it connected
   * @param begunNanos when the request began
   */
  record Answered(int server, long firstNanos, long begunNanos) {}

  final Connection connection;
  final Load load;
  final long openedNanos = System.nanoTime();
  private final NetworkChannel channel;

  /** The last answer on this connection, or on the FTP session that it belongs to. */
  @Nullable Answered lastAnswer;

  byte[] request = new byte[Messages.REQUEST_BYTES];
  int answers;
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
  abstract void ask(boolean last) throws IOException;

  /** Fails the current request if it has taken too long. */
  abstract void expire(long nowNanos);

  /** Sends the next request of a session after a pause, unless the connection has ended by then. */
  void askLater(int millis, boolean last) {
    later(millis, () -> ask(last));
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
    cell.onAnswer(System.nanoTime() - begunNanos);
  }

  /** Whether a request that began before this time still has no answer. */
  boolean isWaitingSince(long nanos) {
    return waiting && begunNanos - nanos < 0;
  }

  /** Checks every byte of an answer, and the server that it came from. */
  Optional<Failure> check(byte[] answer) {
    Target target = connection.target();
    if (!waiting || !Messages.isAnswerTo(answer, request)) {
      return Optional.of(failure(Outcome.WRONG_ANSWER, "not the answer to this request"));
    }
    if (Messages.proxyVersionOf(answer) != target.proxyVersion()) {
      String why = "the server got PROXY version " + Messages.proxyVersionOf(answer);
      return Optional.of(failure(Outcome.WRONG_ANSWER, why));
    }
    if (target.showsClient()
        && !Arrays.equals(Messages.clientOf(answer), Messages.client(connection.from()))) {
      return Optional.of(failure(Outcome.WRONG_ANSWER, "the server saw another client"));
    }
    boolean remembered =
        answers == 0 && target.isPersistent() && connection.origin() != Origin.FTP_DATA;
    Answered before = remembered ? load.lastAnswerTo(connection) : lastAnswer;
    long first = before == null ? openedNanos : Math.min(before.firstNanos(), openedNanos);
    var now = new Answered(Messages.serverOf(answer), first, begunNanos);
    if (remembered) {
      load.remember(connection, now);
    }
    answers++;
    lastAnswer = now;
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
        "%s, after %d answers".formatted(why, answers),
        connection,
        lastAnswer == null ? 0 : lastAnswer.server(),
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
    load.loop.after(millis * Loop.MILLISECOND, () -> attempt(Outcome.RESET, step));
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
