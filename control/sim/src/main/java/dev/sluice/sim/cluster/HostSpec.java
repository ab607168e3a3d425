package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;

/**
 * The description from which a {@link SimulatedCluster} creates a simulated host.
 *
 * @param setup the host's initial configuration
 * @param addresses the host's own addresses, by which peers find it; the source addresses of its
 *     adverts count, too
 * @param ports maps each VRRP instance to the point at which it is attached to the network
 */
public record HostSpec(
    String name,
    ConfigurationWithPlan setup,
    List<InetAddress> addresses,
    List<String> interfaces,
    Function<VrrpInstance, Port> ports) {

  public HostSpec {
    addresses = List.copyOf(addresses);
    interfaces = List.copyOf(interfaces);
  }

  /**
   * The point at which a VRRP instance is attached to the network.
   *
   * @param link the name of the layer-2 network; adverts reach the instances with the same link,
   *     address family and virtual router ID
   */
  public record Port(String link, InetAddress source) {}
}
