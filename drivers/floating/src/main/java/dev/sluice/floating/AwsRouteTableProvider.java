package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Moves an address outside the VPC's range to this director, by pointing its host route in one or
 * more AWS route tables at the director's network interface. The routes must already exist. See
 * {@link FloatingIpProvider} for callers and threading.
 */
final class AwsRouteTableProvider implements FloatingIpProvider {
  private final Ec2QueryClient ec2;
  private final List<String> tables;
  private final String destination;
  private final boolean ipv6;

  AwsRouteTableProvider(FloatingAddress settings, CloudAccountState account) {
    this.ec2 = new Ec2QueryClient(settings, account);
    this.tables = settings.access().routeTables();
    this.destination =
        Addresses.text(settings.address()) + "/" + Addresses.width(settings.address());
    this.ipv6 = settings.address() instanceof Inet6Address;
  }

  /**
   * Returns the target of the route. This director holds the address only if the routes in all
   * tables lead to it.
   */
  @Override
  public FloatingIpResponse.Holder holder() throws CloudApiException {
    Map<String, String> ids = new HashMap<>();
    tables.forEach(table -> ids.put("RouteTableId." + (ids.size() + 1), table));
    Map<String, Ec2XmlElement> routes = new HashMap<>();
    for (Ec2XmlElement table :
        ec2.describe("DescribeRouteTables", ids).get("routeTableSet").items()) {
      for (Ec2XmlElement route : table.get("routeSet").items()) {
        if (destination.equals(
            route.get(ipv6 ? "destinationIpv6CidrBlock" : "destinationCidrBlock").textOrNull())) {
          routes.put(table.get("routeTableId").text(), route);
        }
      }
    }
    String holder = ec2.localInterfaceId();
    for (String table : tables) {
      Ec2XmlElement route = routes.get(table);
      if (route == null) {
        throw new CloudApiException(
            Reason.DENIED,
            table + " has no route to " + destination + ", which has to be created once");
      }
      if (ec2.localInterfaceId().equals(holder)) {
        holder = route.get("networkInterfaceId").textOrNull();
      }
    }
    return ec2.holderResponse(holder);
  }

  private Map<String, String> route(String table) throws CloudApiException {
    return Map.of(
        "RouteTableId",
        table,
        ipv6 ? "DestinationIpv6CidrBlock" : "DestinationCidrBlock",
        destination,
        "NetworkInterfaceId",
        ec2.localInterfaceId());
  }

  /**
   * Replaces the route in every table. If a table was deleted or has lost its route, the others are
   * still updated before the error is thrown.
   */
  @Override
  public void take() throws CloudApiException {
    CloudApiException denied = null;
    for (String table : tables) {
      try {
        Ec2XmlElement _ = ec2.call("ReplaceRoute", route(table));
      } catch (CloudApiException e) {
        if (e.reason != Reason.DENIED) {
          throw e;
        }
        denied = new CloudApiException(e.reason, table + ": " + e.getMessage());
      }
    }
    if (denied != null) {
      throw denied;
    }
  }

  @Override
  public void checkPermission() throws CloudApiException {
    if ("true".equals(ec2.describeLocalInterface().get("sourceDestCheck").textOrNull())) {
      throw new CloudApiException(
          Reason.DENIED,
          ec2.localInterfaceId()
              + " would drop the packets: turn its source/destination check off");
    }
    for (String table : tables) {
      ec2.dryRun("ReplaceRoute", route(table));
    }
  }
}
