package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the {@link HostNetwork}, and which interfaces are up. For one thread. */
public final class HostNetworkWatch {
  private static final System.Logger LOG = System.getLogger(HostNetworkWatch.class.getName());
  private static final int GATEWAY_TICKS = 60;

  private final Runnable changed;
  private HostNetwork network = HostNetwork.UNKNOWN;
  private List<Link> links = List.of();
  private List<InterfaceAddress> addresses = List.of();
  private volatile @Nullable Set<InetAddress> gateways;
  private int ticks;

  /** {@code changed} runs on any thread when {@link #network} or {@link #up} may have changed. */
  public HostNetworkWatch(Runnable changed) {
    this.changed = changed;
  }

  /** At a start or reload; forgets interfaces that were removed. */
  public void reload() {
    read();
    network = network.on(links.stream().map(Link::name).collect(Collectors.toSet()));
    readGateways();
  }

  /** Once a second. */
  public void tick(Kubernetes settings) {
    HostNetwork before = network;
    Set<String> wereUp = up();
    read();
    if (!network(settings).equals(before) || !up().equals(wereUp)) {
      changed.run();
    }
    if (++ticks % GATEWAY_TICKS == 0) {
      readGateways();
    }
  }

  /** The part that concerns the running pools, which is remembered. */
  public HostNetwork network(Kubernetes settings) {
    network = preview(settings);
    return network;
  }

  /** The part that concerns any pools. */
  public HostNetwork preview(Kubernetes settings) {
    // An interface that goes down loses its subnets. That must cause a failover, not a move of
    // its Services to another interface.
    return of(links, addresses, gateways()).completedBy(network).within(settings);
  }

  /** The interfaces that have a carrier. */
  public Set<String> up() {
    return links.stream().filter(Link::running).map(Link::name).collect(Collectors.toSet());
  }

  /** Whether the gateways are known. */
  public boolean isComplete() {
    return gateways != null;
  }

  private void read() {
    try (var netlink = RouteNetlink.open()) {
      links = netlink.links();
      addresses = netlink.addresses();
    } catch (SyscallException e) {
      warn(e);
    }
  }

  /** On a thread of its own: a full routing table takes seconds. */
  private void readGateways() {
    Thread.ofPlatform()
        .name("sluice-gateways")
        .daemon()
        .start(() -> {
          try (var netlink = RouteNetlink.open()) {
            Set<InetAddress> found = gateways(netlink);
            if (!found.equals(gateways)) {
              gateways = found;
              changed.run();
            }
          } catch (SyscallException e) {
            warn(e);
          }
        });
  }

  /** The next hops of all routes; for any thread. */
  public Set<InetAddress> gateways() {
    return Objects.requireNonNullElse(gateways, Set.of());
  }

  private static Set<InetAddress> gateways(RouteNetlink netlink) {
    Set<InetAddress> all = new HashSet<>();
    var _ =
        netlink.routes(
            0,
            route -> {
              route.hops().stream()
                  .flatMap(hop -> Stream.ofNullable(hop.gateway()))
                  .forEach(all::add);
              return false;
            });
    return all;
  }

  static HostNetwork of(
      List<Link> links, List<InterfaceAddress> addresses, Set<InetAddress> gateways) {
    Map<Integer, Link> byIndex = new HashMap<>();
    links.forEach(link -> byIndex.put(link.index(), link));
    Map<Net, List<String>> subnets = new HashMap<>();
    Map<InetAddress, String> occupied = new HashMap<>();
    gateways.forEach(address -> occupied.put(address, "a gateway"));
    for (InterfaceAddress a : addresses) {
      Link link = byIndex.get(a.ifindex());
      // A host address may be a Service's; ConflictProbe finds the others.
      if (link != null
          && !link.loopback()
          && !a.movable()
          && a.prefixLength() < Addresses.width(a.address())) {
        occupied.put(a.address(), "a director");
        subnets
            .computeIfAbsent(
                HostNetwork.subnet(a.address(), a.prefixLength()), _ -> new ArrayList<>())
            .add(link.name());
      }
    }
    return new HostNetwork(subnets, occupied);
  }

  private static void warn(SyscallException e) {
    LOG.log(System.Logger.Level.WARNING, "kubernetes: {0}; sluice will retry", e.getMessage());
  }
}
