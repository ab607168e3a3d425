package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the EC2 instance metadata service (IMDSv2) the region, and the network interface that
 * should carry a floating IP. Each {@link Ec2QueryClient} client has its own instance, and calls it
 * from one thread at a time.
 */
final class Ec2Metadata {
  private static final String INTERFACES = "/latest/meta-data/network/interfaces/macs/";

  private final FloatingAddress settings;
  private final InstanceMetadataClient metadata;
  private @Nullable ChosenInterface chosenInterface;

  /**
   * The chosen network interface. The choice is made again when {@code localMac} changes, because
   * an interface may be attached later.
   */
  private record ChosenInterface(@Nullable String localMac, String mac, String id) {}

  Ec2Metadata(FloatingAddress settings) {
    this.settings = settings;
    this.metadata = InstanceMetadataClient.of(settings);
  }

  /** Requests an IMDSv2 session token, and returns the header that carries it. */
  private Map<String, String> session() throws CloudApiException {
    String token =
        metadata.request(
            "PUT", "/latest/api/token", Map.of("X-aws-ec2-metadata-token-ttl-seconds", "60"));
    if (!token.matches("\\p{Graph}+")) {
      throw new CloudApiException(
          Reason.DENIED, "metadata service: unexpected answer to /latest/api/token");
    }
    return Map.of("X-aws-ec2-metadata-token", token);
  }

  String region() throws CloudApiException {
    return metadata.value("/latest/meta-data/placement/region", session(), "[a-z0-9-]+");
  }

  String interfaceId() throws CloudApiException {
    return chosenInterface().id;
  }

  /** Returns the IPv4 addresses that EC2 delivers to the interface. */
  List<String> addresses() throws CloudApiException {
    return metadata
        .request("GET", INTERFACES + chosenInterface().mac + "/local-ipv4s", session())
        .lines()
        .toList();
  }

  private ChosenInterface chosenInterface() throws CloudApiException {
    String local = localMac();
    if (chosenInterface == null || !Objects.equals(chosenInterface.localMac, local)) {
      Map<String, String> session = session();
      String mac = choose(local, session);
      chosenInterface =
          new ChosenInterface(
              local,
              mac,
              metadata.value(INTERFACES + mac + "/interface-id", session, "eni-[0-9a-f]+"));
    }
    return chosenInterface;
  }

  /**
   * Returns the MAC address of the interface to use: the interface that has the address, or else
   * the primary one. For a private address, an interface in that address's subnet takes precedence.
   */
  private String choose(@Nullable String local, Map<String, String> session)
      throws CloudApiException {
    List<String> attached =
        metadata
            .value(INTERFACES, session, "([0-9a-f:]{17}/?\\s*)+")
            .replace("/", "")
            .lines()
            .toList();
    List<String> candidates = new ArrayList<>(attached);
    candidates.addFirst(metadata.value("/latest/meta-data/mac", session, "[0-9a-f:]{17}"));
    if (local != null && attached.contains(local)) {
      candidates.addFirst(local);
    }
    InetAddress address = localAddress();
    if (attached.size() > 1 && address != null && settings.provider() != ProviderKind.AWS_ROUTE) {
      for (String mac : candidates) {
        if (CidrMatcher.contains(
            metadata.request("GET", INTERFACES + mac + "/subnet-ipv4-cidr-block", session),
            address)) {
          return mac;
        }
      }
    }
    return candidates.getFirst();
  }

  /**
   * Returns the local address to which clients' packets are delivered, or null for the host's
   * primary address.
   */
  private @Nullable InetAddress localAddress() {
    return settings.provider() == ProviderKind.AWS_ELASTIC
        ? settings.access().privateAddress()
        : settings.address();
  }

  /**
   * Returns the MAC address of the interface that has the address, or null if there is no such
   * interface or it has no MAC address, like {@code lo}.
   */
  private @Nullable String localMac() throws CloudApiException {
    InetAddress address = localAddress();
    if (address == null) {
      return null;
    }
    try {
      NetworkInterface device =
          settings.device() != null && address.equals(settings.address())
              ? NetworkInterface.getByName(settings.device())
              : NetworkInterface.getByInetAddress(address);
      byte[] mac = device == null ? null : device.getHardwareAddress();
      return mac == null ? null : HexFormat.ofDelimiter(":").formatHex(mac);
    } catch (SocketException e) {
      throw new CloudApiException(
          Reason.UNAVAILABLE, "cannot list the interfaces: " + e.getMessage());
    }
  }
}
