package dev.sluice.sim.world;

import dev.sluice.sim.plane.TcpSegmentKind;
import dev.sluice.sim.scenario.PreconfiguredCluster;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clients for given configurations, as in {@code sluice simulate}. They behave
 * regularly, so that a reader can make sense of the connection counts.
 *
 * <p>Each service has ten clients. A client has one connection at a time and sends on it once a
 * second. It closes the connection after 20 seconds, or gives up after 30 seconds without a reply,
 * and then opens the next one.
 */
public final class SteadyClients extends SimulatedClients {
  public static final int CLIENTS_PER_SERVICE = 10;

  public static final long GIVE_UP_TIMEOUT_NANOS = 30 * SimulationTime.SECOND;

  private static final long CONNECTION_LIFETIME_NANOS = 20 * SimulationTime.SECOND;
  private static final int MAX_REPEATED_SYNS = 4;
  private static final int FIRST_PORT = 32768;

  private final List<Client> clients = new ArrayList<>();

  SteadyClients(SimulatedWorld world, List<PreconfiguredCluster.Target> targets) {
    super(world);
    for (PreconfiguredCluster.Target target : targets) {
      for (int number = 0; number < CLIENTS_PER_SERVICE; number++) {
        clients.add(new Client(target, number));
      }
    }
    if (!clients.isEmpty()) {
      world.after(SimulationTime.SECOND / CLIENTS_PER_SERVICE / 2, () -> runClients(0));
    }
  }

  /**
   * Lets the client with this number act in every service, and schedules the next number. That
   * spreads the clients of a service over each second.
   */
  private void runClients(int number) {
    for (int i = number; i < clients.size(); i += CLIENTS_PER_SERVICE) {
      clients.get(i).act();
    }
    world.after(
        SimulationTime.SECOND / CLIENTS_PER_SERVICE,
        () -> runClients((number + 1) % CLIENTS_PER_SERVICE));
  }

  @Override
  void onReply(SimulatedClientConnection connection, TcpSegmentKind segment) {
    if (segment == TcpSegmentKind.SYN) {
      send(connection);
    }
  }

  @Override
  boolean repeatsSyn(SimulatedClientConnection connection) {
    return connection.repeatedSyns++ < MAX_REPEATED_SYNS;
  }

  @Override
  boolean retries(SimulatedClientConnection connection) {
    return !connection.isNew() && world.now() - connection.answeredAt < GIVE_UP_TIMEOUT_NANOS;
  }

  private final class Client {
    private final PreconfiguredCluster.Target target;
    private final int number;
    private int port = FIRST_PORT;

    /** The last connection that a server answered, or whose SYN is being repeated. */
    private @Nullable SimulatedClientConnection last;

    Client(PreconfiguredCluster.Target target, int number) {
      this.target = target;
      this.number = number;
    }

    void act() {
      if (last != null && open().contains(last)) {
        send(last);
      }
      if (last == null || !open().contains(last)) {
        connect();
      }
    }

    private void connect() {
      int nextPort = port == 65535 ? FIRST_PORT : port + 1;
      var next = new SimulatedClientConnection(nextNumber(), 0, target, number + 1, nextPort);
      next.flowHash = OptionalDouble.of((number + 0.5) / CLIENTS_PER_SERVICE);
      // The first connections differ in length, so that all ages are present later.
      next.closesAt =
          world.now()
              + (last == null
                  ? CONNECTION_LIFETIME_NANOS * (number + 1) / CLIENTS_PER_SERVICE
                  : CONNECTION_LIFETIME_NANOS);
      begin(next);
      port = next.via == null ? port : nextPort;
      last = next.isNew() && !open().contains(next) ? last : next;
    }
  }
}
