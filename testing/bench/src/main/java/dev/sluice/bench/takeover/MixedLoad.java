package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Connection.Kind;
import dev.sluice.bench.takeover.Connection.Origin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The client load of the pairwise test: TCP, UDP and FTP-like sessions to all services. The clients
 * choose their source ports themselves, so a port is reused or shared only on purpose, and a report
 * can say how. The load keeps a history of ended connections as evidence. It runs on the thread of
 * the {@link TrafficLoop}.
 */
final class MixedLoad extends Load {
  /** Connections a second from new ports, for all services together. */
  static final int RATE = 400;

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int KEPT_ALIVE_PER_SERVICE = 3;
  private static final int REUSED_PERCENT = 25;
  private static final int MAX_REUSE_DELAY_MILLIS = 3000;
  private static final int SHARED_PERCENT = 5;
  private static final int FIRST_PORT = 10_000;
  private static final int PORTS = 50_000;

  /** A client opens about two connections to a service, and is then replaced by a new one. */
  private static final int CONNECTIONS_PER_CLIENT = 2;

  private static final int ACTIVE_CLIENTS = 6;

  /**
   * A connection that has ended; the times are those of {@link System#nanoTime}.
   *
   * @param server the last one that answered; 0: none did
   */
  record Ended(
      Connection connection, int server, boolean failed, long openedNanos, long endedNanos) {}

  private final List<Service> services;
  private final Map<InetSocketAddress, List<Ended>> history = new ConcurrentHashMap<>();

  /** For each open data connection of FTP, the session that waits for it. */
  private final Map<Client, Client> sessions = new HashMap<>();

  /** Open connections whose source port a second connection has taken. */
  private final Set<Client> sharing = new HashSet<>();

  private final Set<InetSocketAddress> usedSources = new HashSet<>();

  private int iterations;
  private int ports;

  MixedLoad(TrafficLoop loop, List<Service> services) {
    this.services = services;
    super(loop, TIMEOUT);
  }

  /** Begins to ask all services, and returns the tally. */
  Tally start() {
    Tally first = startEvery(Duration.ofSeconds(1).toNanos() / RATE);
    for (int i = 0; i < KEPT_ALIVE_PER_SERVICE; i++) {
      services.forEach(service -> openFromNewPort(service, Kind.KEEP_ALIVE));
    }
    return first;
  }

  /** The connections from a client's address and port that have ended; for any thread. */
  List<Ended> history(InetSocketAddress from) {
    return List.copyOf(history.getOrDefault(from, List.of()));
  }

  /** The connections from any port of a client to a target that have ended; for any thread. */
  List<Ended> history(InetAddress client, Target target) {
    return history.values().stream()
        .flatMap(List::stream)
        .filter(ended -> ended.connection().from().getAddress().equals(client))
        .filter(ended -> ended.connection().target().equals(target))
        .toList();
  }

  @Override
  void openNext() {
    Service service = services.get(iterations++ % services.size());
    openFromNewPort(service, service.isFtp() ? Kind.FTP_LOGIN : any(Kind.SHORT));
  }

  private void openFromNewPort(Service service, Kind kind) {
    int client =
        iterations / services.size() / CONNECTIONS_PER_CLIENT + random.nextInt(ACTIVE_CLIENTS);
    InetSocketAddress from = withNewPort(service.features().family().client(client));
    add(create(service, kind, Origin.NEW_PORT, from, any(service.entryPorts())));
  }

  /**
   * Returns the address with a port that it has never used. The ports begin again after about two
   * minutes, when an FTP session may still have its first port open.
   */
  private InetSocketAddress withNewPort(InetAddress address) {
    InetSocketAddress from;
    do {
      from = new InetSocketAddress(address, FIRST_PORT + ports++ % PORTS);
    } while (!usedSources.add(from));
    return from;
  }

  private Client create(
      Service service, Kind kind, Origin origin, InetSocketAddress from, int port) {
    var connection = new Connection(service, kind, origin, from, service.address(port));
    try {
      return service.isUdp() ? new UdpClient(this, connection) : new TcpClient(this, connection);
    } catch (IOException e) {
      throw new UncheckedIOException("the client " + from + " cannot open a socket", e);
    }
  }

  /** Now and then, opens a second connection from the same port to another port of the VIP. */
  @Override
  void onConnected(Client client) {
    Connection first = client.connection;
    if (first.kind().isSession()
        || first.origin() == Origin.SHARED_PORT
        || !chance(SHARED_PERCENT)) {
      return;
    }
    var own = (Service) first.target();
    List<Service> others =
        services.stream()
            .filter(other -> other.vip().equals(own.vip()) && other.isUdp() == own.isUdp())
            .filter(other -> !other.equals(own) && !other.isFtp())
            .filter(other -> !own.hasAmbiguousRepliesWith(other))
            .toList();
    boolean sameService = own.ports().size() > 1 && (others.isEmpty() || chance(70));
    if (!sameService && others.isEmpty()) {
      return;
    }
    Service second = sameService ? own : any(others);
    int port = any(second.ports().stream().filter(each -> each != first.to().getPort()).toList());
    sharing.add(client);
    // After a round trip, so that there is no doubt which of the two is the first.
    laterUnlessStopped(
        2 * DelayLine.ROUND_TRIP_MILLIS,
        () -> add(create(second, any(Kind.SHORT), Origin.SHARED_PORT, first.from(), port)));
  }

  /** An FTP session transfers a file after each answer, and waits for that. */
  @Override
  void onIdle(Client client) {
    var service = (Service) client.connection.target();
    if (!service.isFtp()) {
      super.onIdle(client);
      return;
    }
    InetSocketAddress from = withNewPort(client.connection.from().getAddress());
    Client data = create(service, any(Kind.SHORT), Origin.FTP_DATA, from, any(service.ports()));
    data.lastResponse = client.lastResponse;
    sessions.put(data, client);
    add(data);
  }

  @Override
  void onClosed(Client client) {
    Connection connection = client.connection;
    var service = (Service) connection.target();
    int server = client.lastResponse == null ? 0 : client.lastResponse.server();
    history
        .computeIfAbsent(connection.from(), _ -> new CopyOnWriteArrayList<>())
        .add(new Ended(connection, server, client.failed, client.openedNanos, System.nanoTime()));
    boolean shared = sharing.remove(client) || connection.origin() == Origin.SHARED_PORT;
    Client session = sessions.remove(client);
    if (session != null && (session.connection.kind() == Kind.FTP_LOGIN || client.failed)) {
      // After a failed transfer the client logs in again: its session's server may be gone.
      session.sendRequestLater(0, true);
    } else if (session != null) {
      super.onIdle(session);
    } else if (connection.kind() == Kind.KEEP_ALIVE) {
      // Reconnect after a delay, or a refused connection would be replaced in an endless loop.
      laterUnlessStopped(
          Client.MAX_REQUEST_MILLIS, () -> openFromNewPort(service, Kind.KEEP_ALIVE));
    } else if (!shared && !client.failed && chance(REUSED_PERCENT)) {
      reuseLater(service, connection);
    }
  }

  private void reuseLater(Service service, Connection ended) {
    int port = any(service.entryPorts());
    // A random bound makes short delays as common as long ones.
    int millis = random.nextInt(1 + random.nextInt(MAX_REUSE_DELAY_MILLIS));
    laterUnlessStopped(
        2 * DelayLine.ROUND_TRIP_MILLIS + millis,
        () -> add(create(service, ended.kind(), Origin.REUSED_PORT, ended.from(), port)));
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
