package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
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

/**
 * Polls the host's interfaces, addresses and gateways over netlink, and provides them as a {@link
 * HostNetwork}. It also tracks which interfaces are up. The daemon's {@code KubernetesService}
 * calls it on the core thread. Only the gateways are read in the background, about once a minute.
 */
public final class HostNetworkPoller {
  private static final System.Logger LOG = System.getLogger(HostNetworkPoller.class.getName());
  private static final int GATEWAY_TICKS = 60;

  /** The interval after a failure. No address is allocated until the gateways are known. */
  private static final int GATEWAY_RETRY_TICKS = 5;

  private final Runnable changed;
  private HostNetwork network = HostNetwork.UNKNOWN;
  private List<Link> links = List.of();
  private List<InterfaceAddress> addresses = List.of();
  private volatile @Nullable Set<InetAddress> gateways;
  private volatile boolean gatewaysFailed;
  private int ticks;

  /**
   * Creates a poller. {@code changed} runs on any thread when {@link #network} or {@link
   * #interfacesUp} may have changed.
   */
  public HostNetworkPoller(Runnable changed) {
    this.changed = changed;
  }

  /**
   * Reads everything again, and forgets interfaces that were removed. Called at a start or reload.
   */
  public void reload() {
    read();
    network = network.retainInterfaces(links.stream().map(Link::name).collect(Collectors.toSet()));
    readGateways();
  }

  /** Reads the interfaces and addresses, and reports any change. Called once a second. */
  public void tick(Kubernetes settings) {
    HostNetwork before = network;
    Set<String> wereUp = interfacesUp();
    read();
    if (!network(settings).equals(before) || !interfacesUp().equals(wereUp)) {
      changed.run();
    }
    if (++ticks % (gatewaysFailed ? GATEWAY_RETRY_TICKS : GATEWAY_TICKS) == 0) {
      readGateways();
    }
  }

  /**
   * Returns the part of the network that overlaps the address pools of the active configuration. It
   * also stores that result, so that the subnets stay known while their interface is down.
   */
  public HostNetwork network(Kubernetes settings) {
    network = preview(settings);
    return network;
  }

  /**
   * Returns the part of the network that overlaps the address pools of the given settings, without
   * storing it.
   */
  public HostNetwork preview(Kubernetes settings) {
    // An interface that goes down loses its subnets. That must cause a failover, not a move of
    // its Services to another interface.
    return of(links, addresses, gateways())
        .withMissingSubnetsFrom(network)
        .restrictedToPools(settings);
  }

  /** Returns the names of the interfaces that have a carrier. */
  public Set<String> interfacesUp() {
    return links.stream().filter(Link::running).map(Link::name).collect(Collectors.toSet());
  }

  /** Returns whether the gateways have been read at least once. */
  public boolean isComplete() {
    return gateways != null;
  }

  private void read() {
    try (var netlink = RtnetlinkClient.open()) {
      links = netlink.links();
      addresses = netlink.addresses();
    } catch (SyscallException e) {
      warn(e);
    }
  }

  /** Reads the gateways on a separate thread, because a full routing table takes seconds. */
  private void readGateways() {
    gatewaysFailed = false;
    Thread.ofPlatform()
        .name("sluice-gateways")
        .daemon()
        .start(() -> {
          try (var netlink = RtnetlinkClient.open()) {
            Set<InetAddress> found = gateways(netlink);
            if (!found.equals(gateways)) {
              gateways = found;
              changed.run();
            }
          } catch (SyscallException e) {
            gatewaysFailed = true;
            warn(e);
          }
        });
  }

  /** Returns the next hops of all routes. May be called from any thread. */
  public Set<InetAddress> gateways() {
    return Objects.requireNonNullElse(gateways, Set.of());
  }

  private static Set<InetAddress> gateways(RtnetlinkClient netlink) {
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
      // Skip /32 and /128 addresses, which may belong to a Service. AddressConflictProbe finds
      // those that do not.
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
