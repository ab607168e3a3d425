package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Moves a Hetzner Cloud Floating IP to this director's server. For IPv6, the Floating IP is the /64
 * that contains the address. See {@link FloatingIpProvider} for callers and threading.
 */
final class HetznerFloatingIpProvider implements FloatingIpProvider {
  private final HetznerApi hetzner;
  private final InetAddress address;

  /** The Floating IP's entry from the last listing. */
  private @Nullable CloudJsonValue entry;

  HetznerFloatingIpProvider(FloatingAddress settings, CloudAccountState account) {
    this.hetzner = new HetznerApi(settings, account);
    this.address = settings.address();
  }

  private CloudJsonValue read() throws CloudApiException {
    entry =
        hetzner.find("floating_ips", one -> CidrMatcher.contains(one.get("ip").text(), address));
    if (entry == null) {
      throw new CloudApiException(Reason.DENIED, "the token's project has no such Floating IP");
    }
    return entry;
  }

  private CloudJsonValue entry() throws CloudApiException {
    return entry == null ? read() : entry;
  }

  private String path() throws CloudApiException {
    return "/floating_ips/" + entry().get("id").number();
  }

  private @Nullable Long server() throws CloudApiException {
    CloudJsonValue server = read().get("server");
    return server.isNull() ? null : server.number();
  }

  @Override
  public FloatingIpResponse.Holder holder() throws CloudApiException {
    return hetzner.holderResponse(server());
  }

  @Override
  public void take() throws CloudApiException {
    try {
      assign();
    } catch (CloudApiException e) {
      if (!e.code.equals("floating_ip_assigned")) {
        throw e;
      }
      // The error does not say to which server the address is assigned.
      hetzner.api.reader.invalidate();
      if (!Objects.equals(server(), hetzner.serverId())) {
        hetzner.runAction(path() + "/actions/unassign", Map.of());
        assign();
      }
    }
  }

  private void assign() throws CloudApiException {
    hetzner.runAction(path() + "/actions/assign", Map.of("server", hetzner.serverId()));
  }

  @Override
  public void checkPermission() throws CloudApiException {
    // Read the server too, because a wrong server_id would otherwise show only during a failover.
    CloudJsonValue _ = hetzner.api.getShared("/servers/" + hetzner.serverId());
    hetzner.checkWritable(path());
    if (Objects.equals(entry().get("blocked").value(), true)) {
      throw new CloudApiException(Reason.DENIED, "Hetzner has blocked the address");
    }
  }
}
