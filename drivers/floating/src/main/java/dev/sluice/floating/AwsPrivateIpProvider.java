package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Moves a secondary private IP address of AWS to this director's network interface. Such an address
 * can move only within its subnet. See {@link FloatingIpProvider} for callers and threading.
 */
final class AwsPrivateIpProvider implements FloatingIpProvider {
  private final Ec2QueryClient ec2;
  private final String address;
  private final boolean usesMetadata;

  /** The subnet ID of each network interface, by interface ID. */
  private final Map<String, String> subnets = new HashMap<>();

  AwsPrivateIpProvider(FloatingAddress settings, CloudAccountState account) {
    this.ec2 = new Ec2QueryClient(settings, account);
    this.address = Addresses.text(settings.address());
    this.usesMetadata = settings.serverId() == null;
  }

  @Override
  public FloatingIpResponse.Holder holder() throws CloudApiException {
    // Search only this subnet, because other VPCs of the account may have the same private address.
    String self = ec2.localInterfaceId();
    String subnet = subnets.get(self);
    if (subnet == null) {
      subnet = ec2.describeLocalInterface().get("subnetId").text();
      subnets.put(self, subnet);
    }
    Map<String, String> filters = new HashMap<>();
    ec2.account.addresses.stream()
        .filter(one -> !one.contains(":"))
        .forEach(one -> filters.put("Filter.2.Value." + (filters.size() + 1), one));
    filters.put("Filter.2.Name", "addresses.private-ip-address");
    filters.put("Filter.1.Name", "subnet-id");
    filters.put("Filter.1.Value.1", subnet);
    for (Ec2XmlElement found :
        ec2.describe("DescribeNetworkInterfaces", filters).get("networkInterfaceSet").items()) {
      if (found.get("privateIpAddressesSet").items().stream()
          .anyMatch(one -> address.equals(one.get("privateIpAddress").textOrNull()))) {
        return ec2.holderResponse(found.get("networkInterfaceId").text());
      }
    }
    return ec2.holderResponse(null);
  }

  @Override
  public void take() throws CloudApiException {
    Ec2XmlElement _ =
        ec2.call(
            "AssignPrivateIpAddresses",
            Map.of(
                "NetworkInterfaceId",
                ec2.localInterfaceId(),
                "PrivateIpAddress.1",
                address,
                "AllowReassignment",
                "true"));
    // The call returns before the address has moved, and only the metadata service shows when it
    // has. The address never appears there if another master was faster, so a timeout is not an
    // error.
    if (usesMetadata) {
      long end = System.nanoTime() + Duration.ofSeconds(10).toNanos();
      List<String> _ =
          CloudActionPoller.await(
              ec2.account,
              "the move",
              ec2.metadata::addresses,
              all -> System.nanoTime() > end || all.contains(address));
    }
  }

  /** Does nothing, because AssignPrivateIpAddresses has no dry run. */
  @Override
  public void checkPermission() {}
}
