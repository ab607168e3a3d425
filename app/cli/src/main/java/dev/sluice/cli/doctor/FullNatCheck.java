package dev.sluice.cli.doctor;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Whether servers with full NAT see an address that moves with a VRRP instance. Where the file
 * names none, that is a virtual one on the device that leads to the server.
 */
final class FullNatCheck {
  /** So many servers are asked for: others are mostly behind the same devices. */
  private static final int MOST = 64;

  private FullNatCheck() {}

  /** The names of the devices that lead to servers whose local address the file does not name. */
  static Map<InetAddress, String> ways(
      LoadResult file, RouteNetlink netlink, Map<Integer, String> devices) {
    Map<InetAddress, String> ways = new LinkedHashMap<>();
    var routes = new VrfRoutes(netlink);
    servers(file.configuration())
        .distinct()
        .limit(MOST)
        .forEach(server -> {
          Route way = routes.to(server).orElse(null);
          if (way != null && way.forwards()) {
            ways.put(server, devices.getOrDefault(way.outInterface(), "?"));
          }
        });
    return ways;
  }

  private static Stream<InetAddress> servers(Configuration configuration) {
    return Stream.concat(
            configuration.virtualServers().stream(),
            configuration.selectedServices().stream().map(SelectedService::service))
        .map(VirtualServer::realServers)
        .flatMap(List::stream)
        .filter(r -> r.forwarding().method() == ForwardingMethod.FULLNAT)
        .filter(r -> r.forwarding().fullNat().localAddresses().isEmpty())
        .map(RealServer::address);
  }

  /** One finding for each device without such an address. */
  static List<Finding> examine(Configuration configuration, Map<InetAddress, String> ways) {
    List<Finding> findings = new ArrayList<>();
    if (configuration.vrrpInstances().isEmpty()) {
      return findings;
    }
    List<String> named = new ArrayList<>();
    ways.forEach((server, device) -> {
      if (!named.contains(device) && !hasVirtual(configuration, device, server)) {
        named.add(device);
        findings.add(
            Finding.warn(
                "full NAT",
                Addresses.text(server)
                    + " is reached by "
                    + device
                    + ", which has no virtual address: a takeover ends the connections there, as"
                    + " only this director has the address that servers see",
                "in a vrrp_instance: virtual_ipaddress_excluded { ADDRESS dev " + device + " }"));
      }
    });
    return findings;
  }

  private static boolean hasVirtual(Configuration in, String device, InetAddress server) {
    for (VrrpInstance instance : in.vrrpInstances()) {
      for (VirtualAddress a :
          Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
              .flatMap(List::stream)
              .toList()) {
        String own = a.device() == null ? instance.interfaceName() : a.device();
        if (Objects.equals(own, device) && a.address().getClass() == server.getClass()) {
          return true;
        }
      }
    }
    return false;
  }
}
