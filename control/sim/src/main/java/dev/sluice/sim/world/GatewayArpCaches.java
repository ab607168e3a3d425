package dev.sluice.sim.world;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the ARP caches on the directors' network in a VRRP layout. The caches of the clients'
 * gateways decide which director gets a client's packets. The servers' cache decides where replies
 * go that must pass a director.
 *
 * <p>A cache follows gratuitous ARP after a short delay, and resolves the VIP again when the cached
 * director has not responded for a while. With virtual MACs, adverts also redirect the traffic,
 * because the switch learns from them.
 */
final class GatewayArpCaches implements ClientPathSelector {
  /**
   * How long a cache keeps a silent entry: Linux's delay before the first probe, plus three probes.
   */
  private static final long UNREACHABLE_NANOS = 8 * SimulationTime.SECOND;

  private static final long MAX_DELAY_NANOS = 3 * SimulationTime.MILLI;

  private final SimulatedWorld world;
  private final List<ArpEntry> neighbours = new ArrayList<>();
  private final long[] delays = new long[SimulatedNetwork.SERVERS + 1];

  private static final class ArpEntry {
    final int gateway;
    final InetAddress address;
    @Nullable SimulatedHost host;
    long silentSince = SimulationTime.NEVER;

    ArpEntry(int gateway, InetAddress address) {
      this.gateway = gateway;
      this.address = address;
    }
  }

  GatewayArpCaches(SimulatedWorld world, SplittableRandom random) {
    this.world = world;
    for (int gateway = 0; gateway < delays.length; gateway++) {
      delays[gateway] = world.layout().given() != null ? 0 : 1 + random.nextLong(MAX_DELAY_NANOS);
      for (InetAddress address : world.layout().virtualAddresses()) {
        neighbours.add(new ArpEntry(gateway, address));
      }
    }
    long follow = world.scenario().physics().followNanos();
    if (follow > 0) {
      // One cache takes the full extra delay. Each other cache takes none, half or all of it.
      int slowest = random.nextInt(delays.length);
      for (int gateway = 0; gateway < delays.length; gateway++) {
        delays[gateway] += gateway == slowest ? follow : follow * random.nextInt(3) / 2;
      }
    }
  }

  @Override
  public void gratuitousArp(SimulatedHost host, InetAddress address) {
    for (ArpEntry neighbour : neighbours) {
      if (neighbour.address.equals(address)
          && world.network().reachesGateway(neighbour.gateway, host, address)) {
        world.after(delays[neighbour.gateway], () -> learn(neighbour, host));
      }
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.SendAdvert
        && world.layout().has(ClusterLayout.Option.VIRTUAL_MAC)) {
      host.addresses(instance).forEach(address -> gratuitousArp(host, address));
    }
  }

  private void learn(ArpEntry neighbour, SimulatedHost host) {
    neighbour.silentSince = SimulationTime.NEVER;
    if (neighbour.host != host) {
      neighbour.host = host;
      world.clients().pathsChanged();
    }
  }

  private ArpEntry neighbour(int gateway, SimulatedClientConnection connection) {
    for (ArpEntry neighbour : neighbours) {
      if (neighbour.gateway == gateway && neighbour.address.equals(connection.address())) {
        return neighbour;
      }
    }
    throw new IllegalArgumentException("no gateway knows " + connection.service());
  }

  @Override
  public @Nullable SimulatedHost via(SimulatedClientConnection connection) {
    return neighbour(connection.gateway(), connection).host;
  }

  @Override
  public @Nullable SimulatedHost replyDirector(SimulatedClientConnection connection) {
    ArpEntry neighbour = neighbour(SimulatedNetwork.SERVERS, connection);
    resolve(neighbour);
    return neighbour.host;
  }

  @Override
  public void beforeSend(SimulatedClientConnection connection) {
    resolve(neighbour(connection.gateway(), connection));
  }

  private void resolve(ArpEntry neighbour) {
    SimulatedHost known = neighbour.host;
    if (known != null && respondsToArp(known, neighbour)) {
      neighbour.silentSince = SimulationTime.NEVER;
      return;
    }
    neighbour.silentSince = Math.min(neighbour.silentSince, world.now());
    if (known == null || world.now() - neighbour.silentSince > UNREACHABLE_NANOS) {
      for (SimulatedHost host : world.hosts()) {
        if (respondsToArp(host, neighbour)) {
          learn(neighbour, host);
          return;
        }
      }
    }
  }

  private boolean respondsToArp(SimulatedHost host, ArpEntry neighbour) {
    return host.holds(neighbour.address)
        && world.network().reachesGateway(neighbour.gateway, host, neighbour.address);
  }
}
