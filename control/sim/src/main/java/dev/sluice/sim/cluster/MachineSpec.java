package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;

/**
 * A machine before it runs.
 *
 * @param addresses its own, by which peers find it; the sources of its adverts count, too
 * @param ports where each instance is plugged in
 */
public record MachineSpec(
    String name,
    Setup setup,
    List<InetAddress> addresses,
    List<String> interfaces,
    Function<VrrpInstance, Port> ports) {

  public MachineSpec {
    addresses = List.copyOf(addresses);
    interfaces = List.copyOf(interfaces);
  }

  /**
   * An instance's place in the network.
   *
   * @param link adverts reach the instances with the same link, family and virtual router ID
   */
  public record Port(String link, InetAddress source) {}
}
