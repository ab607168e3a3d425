package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Tally.Outcome;
import dev.sluice.linux.Addresses;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.List;

/**
 * A client's connection. It counts as one request, except that each answer of one that is kept
 * alive does. Every way to close it ends the current request as answered or as failed.
 */
final class Client {
  /** A request takes up to so long, besides its round trips. */
  static final int LONGEST_MILLIS = 300;

  private static final int DIALOG_EXCHANGES = 3;

  /** Who is silent during a request; that decides who meets a new master first. */
  enum Kind {
    /** The server, before its answer. */
    WAIT,
    /** The client, in the middle of its request. */
    UPLOAD,
    /** The server, in each of three exchanges, as with TLS. */
    DIALOG,
    /** The client, between its requests. */
    KEEP_ALIVE;

    static final List<Kind> SHORT = List.of(WAIT, UPLOAD, DIALOG);
  }

  private interface Step {
    void run() throws IOException;
  }

  final Load.Service service;
  final Kind kind;
  private final Load load;
  private final SocketChannel channel;
  private final InetSocketAddress local;
  private final long openedNanos = System.nanoTime();
  private final ByteBuffer answer = ByteBuffer.allocate(Messages.ANSWER_BYTES);

  private Tally.Cell cell;
  private long begunNanos;
  private boolean waiting;
  private byte[] request = new byte[Messages.REQUEST_BYTES];
  private int answers;

  Client(Load load, Load.Service service, Kind kind, InetAddress from) {
    this.load = load;
    this.service = service;
    this.kind = kind;
    cell = load.tally().cell(service.column());
    boolean ipv4 = from instanceof Inet4Address;
    try {
      channel =
          SocketChannel.open(ipv4 ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6);
      channel.configureBlocking(false);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      local = (InetSocketAddress) channel.bind(new InetSocketAddress(from, 0)).getLocalAddress();
    } catch (IOException e) {
      throw new UncheckedIOException("the client " + from + " cannot open a socket", e);
    }
  }

  void connect() {
    beginRequest();
    attempt(
        Outcome.REFUSED,
        () -> {
          if (channel.connect(service.address())) {
            onConnected();
          } else {
            load.loop.watch(
                channel,
                SelectionKey.OP_CONNECT,
                () -> attempt(Outcome.REFUSED, this::onConnected));
          }
        });
  }

  private void onConnected() throws IOException {
    if (channel.finishConnect()) {
      load.loop.watch(channel, SelectionKey.OP_READ, () -> attempt(Outcome.RESET, this::read));
      attempt(Outcome.RESET, this::ask);
    }
  }

  /** Begins one unless one is under way. */
  private void beginRequest() {
    if (!waiting) {
      waiting = true;
      begunNanos = System.nanoTime();
      cell = load.tally().cell(service.column());
      cell.begun++;
    }
  }

  private void ask() throws IOException {
    beginRequest();
    int millis = load.random.nextInt(LONGEST_MILLIS + 1);
    long number = load.random.nextLong();
    request =
        switch (kind) {
          case WAIT -> Messages.request(millis, true, number);
          case UPLOAD -> Messages.request(0, true, number);
          case DIALOG ->
              Messages.request(millis / DIALOG_EXCHANGES, answers == DIALOG_EXCHANGES - 1, number);
          case KEEP_ALIVE -> Messages.request(0, load.isStopped(), number);
        };
    if (kind == Kind.UPLOAD) {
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
    String fault = faultOf(answer.clear().array());
    if (!fault.isEmpty()) {
      fail(Outcome.WRONG_ANSWER, fault);
      return;
    }
    answers++;
    boolean last = Messages.isLast(request);
    if (last || kind == Kind.KEEP_ALIVE) {
      waiting = false;
      cell.onAnswer(System.nanoTime() - begunNanos);
    }
    if (last) {
      close();
    } else if (kind == Kind.KEEP_ALIVE) {
      later(load.random.nextInt(3 * LONGEST_MILLIS), this::ask);
    } else {
      ask();
    }
  }

  /** What is wrong with an answer; empty: nothing. */
  private String faultOf(byte[] bytes) {
    int server = Messages.serverOf(bytes);
    byte[] seen = Messages.clientOf(bytes);
    if (!waiting || !Arrays.equals(bytes, Messages.answer(server, seen, request))) {
      return "not the answer to this request";
    }
    if (service.column().showsClient() && !Arrays.equals(seen, Messages.client(local))) {
      return "the server saw another client";
    }
    if (service.column() == Column.PERSISTENCE
        && load.firstServers.computeIfAbsent(local.getAddress(), _ -> server) != server) {
      return "the client had another server before";
    }
    return "";
  }

  void expire(long nowNanos) {
    if (waiting && nowNanos - begunNanos > load.patience.toNanos()) {
      fail(Outcome.TIMED_OUT, channel.isConnected() ? "connected" : "not connected");
    }
  }

  private void later(int millis, Step step) {
    load.loop.after(millis * Loop.MILLISECOND, () -> attempt(Outcome.RESET, step));
  }

  private void attempt(Outcome ifItFails, Step step) {
    try {
      if (channel.isOpen()) {
        step.run();
      }
    } catch (IOException e) {
      fail(ifItFails, String.valueOf(e.getMessage()));
    }
  }

  private void fail(Outcome outcome, String why) {
    beginRequest(); // a break between two requests fails the next one
    waiting = false;
    String detail =
        "%s; %s from %s port %d, after %d answers"
            .formatted(why, kind, Addresses.text(local.getAddress()), local.getPort(), answers);
    cell.failures.add(new Tally.Failure(outcome, detail, openedNanos, System.nanoTime()));
    close();
  }

  private void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    load.onClosed(this);
  }
}
