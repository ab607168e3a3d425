package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Moves an AWS Elastic IP to this director by associating it with the director's network interface.
 * See {@link FloatingIpProvider} for callers and threading.
 */
final class AwsElasticIpProvider implements FloatingIpProvider {
  private final Ec2QueryClient ec2;
  private final FloatingAddress settings;
  private @Nullable String allocation;

  AwsElasticIpProvider(FloatingAddress settings, CloudAccountState account) {
    this.ec2 = new Ec2QueryClient(settings, account);
    this.settings = settings;
  }

  @Override
  public FloatingIpResponse.Holder holder() throws CloudApiException {
    String address = Addresses.text(settings.address());
    List<Ec2XmlElement> found =
        ec2.describe("DescribeAddresses", Map.of()).get("addressesSet").items().stream()
            .filter(one -> address.equals(one.get("publicIp").textOrNull()))
            .toList();
    if (found.isEmpty()) {
      throw new CloudApiException(
          Reason.DENIED, "the account has no such Elastic IP in this region");
    }
    allocation = found.getFirst().get("allocationId").text();
    String holder = found.getFirst().get("networkInterfaceId").textOrNull();
    String privateIp = found.getFirst().get("privateIpAddress").textOrNull();
    InetAddress target = settings.access().privateAddress();
    // If the Elastic IP maps to another private address of this interface, clients do not reach the
    // service, so report a different holder.
    boolean mapsElsewhere =
        target != null
            && privateIp != null
            && ec2.localInterfaceId().equals(holder)
            && !privateIp.equals(Addresses.text(target));
    return ec2.holderResponse(mapsElsewhere ? holder + "/" + privateIp : holder);
  }

  private Map<String, String> association() throws CloudApiException {
    if (allocation == null) {
      FloatingIpResponse _ = holder();
    }
    Map<String, String> all =
        new HashMap<>(
            Map.of(
                "AllocationId",
                Objects.requireNonNull(allocation),
                "NetworkInterfaceId",
                ec2.localInterfaceId(),
                "AllowReassociation",
                "true"));
    InetAddress target = settings.access().privateAddress();
    if (target != null) {
      all.put("PrivateIpAddress", Addresses.text(target));
    }
    return all;
  }

  @Override
  public void take() throws CloudApiException {
    Ec2XmlElement _ = ec2.call("AssociateAddress", association());
  }

  @Override
  public void checkPermission() throws CloudApiException {
    Ec2XmlElement _ = ec2.describeLocalInterface();
    ec2.dryRun("AssociateAddress", association());
  }
}
