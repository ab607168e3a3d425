package dev.sluice.config.model;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the VRRP address that NAT servers need as their gateway. No file names that address, but it
 * must be in the servers' network, and fail over together with the service's VIP.
 */
public final class NatGateways {
  private final Map<InetAddress, String> instanceOfAddress = new HashMap<>();

  /** The instances that change their state together have the same entry. */
  private final Map<String, String> leaderOfInstance = new HashMap<>();

  /** For each network, its first VRRP address in each group of instances, by the group's leader. */
  private final Map<Net, Map<String, InetAddress>> addressesByNetwork = new LinkedHashMap<>();

  /**
   * A VRRP address in a server's network.
   *
   * @param movesWithVip whether it is in the VIP's instance or sync group
   */
  public record Gateway(InetAddress address, String instance, boolean movesWithVip) {}

  /**
   * Indexes the VRRP addresses.
   *
   * @param hostNetworks the subnets of the host, which show the network of an address that is
   *     written without a prefix length
   */
  public NatGateways(Configuration configuration, List<Net> hostNetworks) {
    configuration
        .syncGroups()
        .forEach(g -> g.members().forEach(m -> leaderOfInstance.put(m, g.members().getFirst())));
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      Stream.concat(
              instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
          .forEach(line -> add(instance.name(), line, hostNetworks));
    }
  }

  private void add(String instance, VirtualAddress line, List<Net> hostNetworks) {
    InetAddress address = line.address();
    instanceOfAddress.putIfAbsent(address, instance);
    List<Net> networks = new ArrayList<>(hostNetworks);
    networks.add(new Net(address, line.prefixLength()));
    for (Net network : networks) {
      if (network.bits() < 8 * address.getAddress().length && network.contains(address)) {
        addressesByNetwork
            .computeIfAbsent(Net.around(address, network.bits()), _ -> new LinkedHashMap<>())
            .putIfAbsent(leader(instance), address);
      }
    }
  }

  private String leader(String instance) {
    return leaderOfInstance.getOrDefault(instance, instance);
  }

  /** Returns the name of the instance that has a VIP, or null if VRRP does not move the VIP. */
  public @Nullable String instanceOf(InetAddress vip) {
    return instanceOfAddress.get(vip);
  }

  /**
   * Returns a server's gateway, preferably one that moves with the VIP of the given instance, or
   * null if no VRRP address is in the server's network.
   */
  public @Nullable Gateway find(String vipInstance, InetAddress server) {
    Gateway found = null;
    for (var network : addressesByNetwork.entrySet()) {
      if (network.getKey().contains(server)) {
        InetAddress together = network.getValue().get(leader(vipInstance));
        if (together != null) {
          return gateway(together, true);
        }
        found = gateway(network.getValue().values().iterator().next(), false);
      }
    }
    return found;
  }

  private Gateway gateway(InetAddress address, boolean movesWithVip) {
    return new Gateway(address, instanceOfAddress.getOrDefault(address, ""), movesWithVip);
  }

  /** Returns the fix for a gateway that does not move with the VIP. */
  public static String syncGroupRemedy(String vipInstance, String gatewayInstance) {
    return "on all directors, list %s and %s in one vrrp_sync_group, so that they fail over together"
        .formatted(vipInstance, gatewayInstance);
  }
}
