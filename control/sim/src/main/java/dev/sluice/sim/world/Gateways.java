package dev.sluice.sim.world;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The clients' gateways, and the servers, on the directors' network. Each follows gratuitous ARP,
 * and asks again when its neighbour has not answered for a while. With virtual MACs the switch
 * follows adverts, too.
 */
final class Gateways implements Paths {
  /** Linux's delay before the first probe, and three probes. */
  private static final long UNREACHABLE_NANOS = 8 * Time.SECOND;

  private static final long MOST_DELAY_NANOS = 3 * Time.MILLI;

  private final World world;
  private final List<Neighbour> neighbours = new ArrayList<>();
  private final long[] delays = new long[Network.SERVERS + 1];

  private static final class Neighbour {
    final int gateway;
    final InetAddress address;
    @Nullable Machine machine;
    long silentSince = Time.NEVER;

    Neighbour(int gateway, InetAddress address) {
      this.gateway = gateway;
      this.address = address;
    }
  }

  Gateways(World world, SplittableRandom random) {
    this.world = world;
    for (int gateway = 0; gateway < delays.length; gateway++) {
      delays[gateway] = world.layout().given() != null ? 0 : 1 + random.nextLong(MOST_DELAY_NANOS);
      for (InetAddress address : world.layout().virtualAddresses()) {
        neighbours.add(new Neighbour(gateway, address));
      }
    }
    long follow = world.story().physics().followNanos();
    if (follow > 0) {
      // One takes all the time, and the others are at once, as late, or in between.
      int slowest = random.nextInt(delays.length);
      for (int gateway = 0; gateway < delays.length; gateway++) {
        delays[gateway] += gateway == slowest ? follow : follow * random.nextInt(3) / 2;
      }
    }
  }

  @Override
  public void gratuitousArp(Machine machine, InetAddress address) {
    for (Neighbour neighbour : neighbours) {
      if (neighbour.address.equals(address)
          && world.network().gateway(neighbour.gateway, machine, address)) {
        world.after(delays[neighbour.gateway], () -> learn(neighbour, machine));
      }
    }
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.SendAdvert && world.layout().has(Layout.Option.VIRTUAL_MAC)) {
      machine.addresses(instance).forEach(address -> gratuitousArp(machine, address));
    }
  }

  private void learn(Neighbour neighbour, Machine machine) {
    neighbour.silentSince = Time.NEVER;
    if (neighbour.machine != machine) {
      neighbour.machine = machine;
      world.clients().pathsChanged();
    }
  }

  private Neighbour neighbour(int gateway, Connection connection) {
    for (Neighbour neighbour : neighbours) {
      if (neighbour.gateway == gateway && neighbour.address.equals(connection.address())) {
        return neighbour;
      }
    }
    throw new IllegalArgumentException("no gateway knows " + connection.service());
  }

  @Override
  public @Nullable Machine via(Connection connection) {
    return neighbour(connection.gateway(), connection).machine;
  }

  @Override
  public @Nullable Machine back(Connection connection) {
    Neighbour neighbour = neighbour(Network.SERVERS, connection);
    resolve(neighbour);
    return neighbour.machine;
  }

  @Override
  public void use(Connection connection) {
    resolve(neighbour(connection.gateway(), connection));
  }

  private void resolve(Neighbour neighbour) {
    Machine known = neighbour.machine;
    if (known != null && answers(known, neighbour)) {
      neighbour.silentSince = Time.NEVER;
      return;
    }
    neighbour.silentSince = Math.min(neighbour.silentSince, world.now());
    if (known == null || world.now() - neighbour.silentSince > UNREACHABLE_NANOS) {
      for (Machine machine : world.machines()) {
        if (answers(machine, neighbour)) {
          learn(neighbour, machine);
          return;
        }
      }
    }
  }

  private boolean answers(Machine machine, Neighbour neighbour) {
    return machine.holds(neighbour.address)
        && world.network().gateway(neighbour.gateway, machine, neighbour.address);
  }
}
