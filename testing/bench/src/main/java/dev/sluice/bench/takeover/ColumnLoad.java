package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Connection.Kind;
import dev.sluice.bench.takeover.Connection.Origin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * The client load of the takeover benchmark ({@link TakeoverMatrix}). For each {@link MatrixColumn}
 * it opens short TCP connections at a fixed rate, and keeps a few long-lived ones busy. The kernel
 * chooses the source ports. It runs on the thread of the {@link TrafficLoop}.
 */
final class ColumnLoad extends Load {
  /** New connections a second for each column, shared between the families. */
  static final int RATE = 300;

  /** Connections of each service that stay open, and ask again and again. */
  private static final int KEPT_ALIVE = 10;

  /** So that there are always new clients, and each comes back a few times within seconds. */
  private static final int CONNECTIONS_PER_CLIENT = 5;

  private static final int ACTIVE_CLIENTS = 100;

  /** A column in one family, with the addresses of its clients by their numbers. */
  record Service(
      MatrixColumn column, InetSocketAddress address, IntFunction<InetAddress> clients) {}

  private final int rate;
  private final Consumer<Client> onEnd;
  private List<Service> services = List.of();
  private int rounds;

  ColumnLoad(TrafficLoop loop, Duration timeout) {
    this(loop, timeout, RATE, _ -> {});
  }

  /** A load with another rate, which passes each client to {@code onEnd} when it has ended. */
  ColumnLoad(TrafficLoop loop, Duration timeout, int rate, Consumer<Client> onEnd) {
    super(loop, timeout);
    this.rate = rate;
    this.onEnd = onEnd;
  }

  /** Begins to ask these services, and returns the tally. */
  Tally start(List<Service> asked) {
    long columns = asked.stream().map(Service::column).distinct().count();
    services = asked;
    Tally first = startEvery(Duration.ofSeconds(1).toNanos() * asked.size() / (rate * columns));
    for (int i = 0; i < KEPT_ALIVE; i++) {
      services.forEach(service -> open(service, Kind.KEEP_ALIVE));
    }
    return first;
  }

  @Override
  void openNext() {
    Kind kind = Kind.SHORT.get(rounds++ % Kind.SHORT.size());
    services.forEach(service -> open(service, kind));
  }

  private void open(Service service, Kind kind) {
    int number = rounds / CONNECTIONS_PER_CLIENT + random.nextInt(ACTIVE_CLIENTS);
    var from = new InetSocketAddress(service.clients().apply(number), 0);
    var connection =
        new Connection(service.column(), kind, Origin.NEW_PORT, from, service.address());
    try {
      add(new TcpClient(this, connection));
    } catch (IOException e) {
      throw new UncheckedIOException("the client " + from + " cannot open a socket", e);
    }
  }

  @Override
  void onClosed(Client client) {
    onEnd.accept(client);
    if (client.connection.kind() == Kind.KEEP_ALIVE) {
      // Reconnect after a delay, or a refused connection would be replaced in an endless loop.
      laterUnlessStopped(
          Client.MAX_REQUEST_MILLIS,
          () ->
              services.stream()
                  .filter(service -> service.address().equals(client.connection.to()))
                  .forEach(service -> open(service, Kind.KEEP_ALIVE)));
    }
  }
}
