package dev.sluice.bench.takeover;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;

/**
 * All clients. They open connections by the clock, whatever has become of the earlier ones, and
 * repeat nothing: only TCP does. Used on the thread of the {@link Loop}.
 */
final class Load {
  /** New connections a second for each column, shared between the families. */
  static final int RATE = 300;

  /** Connections of each service that stay open, and ask again and again. */
  private static final int KEPT_ALIVE = 10;

  /** So that there are always new clients, and each comes back a few times within seconds. */
  private static final int CONNECTIONS_PER_CLIENT = 5;

  private static final int ACTIVE_CLIENTS = 100;

  /** A column in one family, with the addresses of its clients by their numbers. */
  record Service(Column column, InetSocketAddress address, IntFunction<InetAddress> clients) {}

  final Loop loop;
  final Duration patience;
  final SplittableRandom random = new SplittableRandom(1);

  /** With persistence: the server that first answered each client. */
  final Map<InetAddress, Integer> firstServers = new HashMap<>();

  private final Set<Client> open = new HashSet<>();
  private List<Service> services = List.of();
  private Tally tally = new Tally();
  private long intervalNanos;
  private long nextNanos;
  private long lastTurnNanos;
  private int rounds;

  /** Clients that give a request up after {@code patience}; none asks yet. */
  Load(Loop loop, Duration patience) {
    this.loop = loop;
    this.patience = patience;
    loop.execute(() -> {
      loop.always(this::openDue);
      expire();
    });
  }

  /** Begins to ask these services, and returns the tally. */
  Tally start(List<Service> asked) {
    long columns = asked.stream().map(Service::column).distinct().count();
    services = asked;
    intervalNanos = Duration.ofSeconds(1).toNanos() * asked.size() / (RATE * columns);
    nextNanos = System.nanoTime();
    lastTurnNanos = nextNanos;
    Tally first = nextTally();
    for (int i = 0; i < KEPT_ALIVE; i++) {
      services.forEach(service -> open(service, Client.Kind.KEEP_ALIVE));
    }
    return first;
  }

  /** Counts the requests that begin from now on in a new tally. */
  Tally nextTally() {
    tally = new Tally();
    return tally;
  }

  /** Opens no more connections. Those that are kept alive ask a last time. */
  void stop() {
    services = List.of();
  }

  boolean isStopped() {
    return services.isEmpty();
  }

  boolean isIdle() {
    return open.isEmpty();
  }

  Tally tally() {
    return tally;
  }

  private void openDue() {
    if (isStopped()) {
      return;
    }
    long now = System.nanoTime();
    tally.longestPauseNanos = Math.max(tally.longestPauseNanos, now - lastTurnNanos);
    lastTurnNanos = now;
    for (; nextNanos <= now; nextNanos += intervalNanos) {
      Client.Kind kind = Client.Kind.SHORT.get(rounds++ % Client.Kind.SHORT.size());
      services.forEach(service -> open(service, kind));
    }
  }

  private void open(Service service, Client.Kind kind) {
    int number = rounds / CONNECTIONS_PER_CLIENT + random.nextInt(ACTIVE_CLIENTS);
    var client = new Client(this, service, kind, service.clients().apply(number));
    open.add(client);
    client.connect();
  }

  void onClosed(Client client) {
    open.remove(client);
    if (client.kind == Client.Kind.KEEP_ALIVE && !isStopped()) {
      // Not at once: a refused connection would be replaced without end.
      loop.after(
          Client.LONGEST_MILLIS * Loop.MILLISECOND,
          () -> {
            if (!isStopped()) {
              open(client.service, client.kind);
            }
          });
    }
  }

  private void expire() {
    long now = System.nanoTime();
    List.copyOf(open).forEach(client -> client.expire(now));
    loop.after(patience.toNanos() / 20, this::expire);
  }
}
