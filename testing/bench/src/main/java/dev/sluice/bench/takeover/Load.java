package dev.sluice.bench.takeover;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the load generators that create and own the {@link Client}s. The load is
 * open-loop: connections are opened at a fixed rate, whatever has happened to earlier ones, and a
 * subclass decides which. The class also times out requests, and remembers the server of each
 * persistent client. It is used on the thread of the {@link TrafficLoop}.
 */
abstract sealed class Load permits ColumnLoad, MixedLoad {
  private static final Duration MAX_EXPIRY_INTERVAL = Duration.ofMillis(400);

  private record PersistentClient(Target target, InetAddress address) {
    static PersistentClient of(Connection connection) {
      return new PersistentClient(connection.target(), connection.from().getAddress());
    }
  }

  final TrafficLoop loop;
  final Duration timeout;
  final SplittableRandom random = new SplittableRandom(1);

  private final Map<PersistentClient, Client.Response> lastServers = new HashMap<>();
  private final Map<PersistentClient, Long> firstOpenedNanos = new HashMap<>();
  private final Set<Client> open = new HashSet<>();
  private Tally tally = new Tally();
  private boolean stopped = true;
  private long intervalNanos;
  private long nextNanos;
  private long lastIterationNanos;

  /** Creates a stopped load, whose TCP requests fail after {@code timeout}. */
  Load(TrafficLoop loop, Duration timeout) {
    this.loop = loop;
    this.timeout = timeout;
    loop.execute(() -> {
      loop.always(this::openDue);
      expire();
    });
  }

  /** Opens the connections of one interval. */
  abstract void openNext();

  /** A client is about to send its first request. */
  void onConnected(Client client) {}

  /**
   * Handles a session that has received its response. By default, the client sends another request
   * after a random delay, which is its last one if the load has been stopped.
   */
  void onIdle(Client client) {
    client.later(
        random.nextInt(3 * Client.MAX_REQUEST_MILLIS), () -> client.sendRequest(isStopped()));
  }

  /** A connection has ended, for whatever reason. */
  abstract void onClosed(Client client);

  /** Calls {@link #openNext} at this interval from now on, and returns the tally. */
  Tally startEvery(long nanos) {
    stopped = false;
    intervalNanos = nanos;
    nextNanos = System.nanoTime();
    lastIterationNanos = nextNanos;
    return nextTally();
  }

  /** Counts the requests that begin from now on in a new tally. */
  Tally nextTally() {
    tally = new Tally();
    return tally;
  }

  /** Opens no more connections. Those that are kept alive ask a last time. */
  void stop() {
    stopped = true;
  }

  boolean isStopped() {
    return stopped;
  }

  boolean isIdle() {
    return open.isEmpty();
  }

  List<Client> clients() {
    return List.copyOf(open);
  }

  Tally tally() {
    return tally;
  }

  /** Starts a client. */
  void add(Client client) {
    open.add(client);
    if (client.connection.target().isPersistent()) {
      firstOpenedNanos.putIfAbsent(PersistentClient.of(client.connection), client.openedNanos);
    }
    client.start();
  }

  void remove(Client client) {
    open.remove(client);
    onClosed(client);
  }

  /** Runs a task after a pause, unless the clients have been stopped by then. */
  void laterUnlessStopped(int millis, Runnable task) {
    loop.after(
        millis * TrafficLoop.MILLISECOND,
        () -> {
          if (!stopped) {
            task.run();
          }
        });
  }

  /** The last answer to a persistent client's first request on a connection; null: none yet. */
  Client.@Nullable Response lastResponseTo(Connection connection) {
    return lastServers.get(PersistentClient.of(connection));
  }

  /**
   * Returns when a persistent client opened its first connection. A director has chosen the
   * client's server at that time, even if the response was lost.
   */
  long firstOpenedNanos(Client client) {
    return firstOpenedNanos.getOrDefault(
        PersistentClient.of(client.connection), client.openedNanos);
  }

  void remember(Connection connection, Client.Response answered) {
    lastServers.put(PersistentClient.of(connection), answered);
  }

  private void openDue() {
    if (stopped) {
      return;
    }
    long now = System.nanoTime();
    tally.maxPauseNanos = Math.max(tally.maxPauseNanos, now - lastIterationNanos);
    lastIterationNanos = now;
    for (; nextNanos <= now; nextNanos += intervalNanos) {
      openNext();
    }
  }

  private void expire() {
    long now = System.nanoTime();
    clients().forEach(client -> client.expire(now));
    loop.after(Math.min(timeout.toNanos() / 20, MAX_EXPIRY_INTERVAL.toNanos()), this::expire);
  }
}
