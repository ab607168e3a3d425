package dev.sluice.sim.world;

import dev.sluice.sim.plane.Segment;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/**
 * Clients whose connections a reader can count. Each has one at a time and sends on it once a
 * second. It closes it after 20 seconds, gives it up after 30 without an answer, and then opens the
 * next.
 */
public final class SteadyClients extends Clients {
  /** Clients of each service. */
  public static final int EACH = 10;

  public static final long PATIENCE = 30 * Time.SECOND;

  private static final long LIFE = 20 * Time.SECOND;
  private static final int MOST_REPEATED_SYNS = 4;
  private static final int FIRST_PORT = 32768;

  private final List<Client> clients = new ArrayList<>();

  SteadyClients(World world, List<Installation.Target> targets) {
    super(world);
    for (Installation.Target target : targets) {
      for (int number = 0; number < EACH; number++) {
        clients.add(new Client(target, number));
      }
    }
    if (!clients.isEmpty()) {
      world.after(Time.SECOND / EACH / 2, () -> takeTurn(0));
    }
  }

  /** The clients of a service take turns over the second. */
  private void takeTurn(int number) {
    for (int i = number; i < clients.size(); i += EACH) {
      clients.get(i).act();
    }
    world.after(Time.SECOND / EACH, () -> takeTurn((number + 1) % EACH));
  }

  @Override
  void onAnswer(Connection connection, Segment segment) {
    if (segment == Segment.SYN) {
      send(connection);
    }
  }

  @Override
  boolean repeatsSyn(Connection connection) {
    return connection.repeatedSyns++ < MOST_REPEATED_SYNS;
  }

  @Override
  boolean retries(Connection connection) {
    return !connection.isNew() && world.now() - connection.answeredAt < PATIENCE;
  }

  private final class Client {
    private final Installation.Target target;
    private final int number;
    private int port = FIRST_PORT;

    /** The last one that a server answered, or whose SYN is being repeated. */
    private @Nullable Connection last;

    Client(Installation.Target target, int number) {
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
      var next = new Connection(nextNumber(), 0, target, number + 1, nextPort);
      next.position = OptionalDouble.of((number + 0.5) / EACH);
      // The first connections differ in length, so that all ages are present later.
      next.closesAt = world.now() + (last == null ? LIFE * (number + 1) / EACH : LIFE);
      begin(next);
      port = next.via == null ? port : nextPort;
      last = next.isNew() && !open().contains(next) ? last : next;
    }
  }
}
