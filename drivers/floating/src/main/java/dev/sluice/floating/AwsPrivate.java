package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A secondary private address, which moves within its subnet. */
final class AwsPrivate implements Provider {
  private final Ec2 ec2;
  private final String address;
  private final boolean asksMetadata;
  private @Nullable String subnet;

  AwsPrivate(FloatingAddress settings) {
    this.ec2 = new Ec2(settings);
    this.address = Addresses.text(settings.address());
    this.asksMetadata = settings.serverId() == null;
  }

  @Override
  public ProviderAnswer.Holder holder() throws Refusal {
    // Other VPCs of the account may have the same private address.
    if (subnet == null) {
      subnet = ec2.describeSelf().get("subnetId").text();
    }
    Map<String, String> filters =
        Map.of(
            "Filter.1.Name",
            "subnet-id",
            "Filter.1.Value.1",
            subnet,
            "Filter.2.Name",
            "addresses.private-ip-address",
            "Filter.2.Value.1",
            address);
    List<Xml> found =
        ec2.call("DescribeNetworkInterfaces", filters).get("networkInterfaceSet").items();
    return ec2.holder(found.isEmpty() ? null : found.getFirst().get("networkInterfaceId").text());
  }

  @Override
  public void take() throws Refusal {
    Xml _ =
        ec2.call(
            "AssignPrivateIpAddresses",
            Map.of(
                "NetworkInterfaceId",
                ec2.self(),
                "PrivateIpAddress.1",
                address,
                "AllowReassignment",
                "true"));
    // The call returns before the address has moved, and only the metadata tell when it has. They
    // never do if another master was faster, so this is no reason to fail.
    if (asksMetadata) {
      long end = System.nanoTime() + Duration.ofSeconds(10).toNanos();
      String _ =
          Polling.await(
              "the move",
              () -> ec2.ofInterface("local-ipv4s", "[0-9.\\s]*"),
              all -> System.nanoTime() > end || all.lines().anyMatch(address::equals));
    }
  }

  /** AssignPrivateIpAddresses has no dry run. */
  @Override
  public void checkPermission() {}
}
