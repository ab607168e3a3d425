package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Moves an alias IP in a Hetzner Cloud private network to this director. It removes the address
 * from the alias list of the server that holds it, and then adds it to this server's list. See
 * {@link FloatingIpProvider} for callers and threading.
 */
final class HetznerAliasIpProvider implements FloatingIpProvider {
  /**
   * Serializes moves. An update replaces a server's entire alias list, so concurrent moves of two
   * addresses would overwrite each other.
   */
  private static final Object ALIAS_LIST_LOCK = new Object();

  private final HetznerApi hetzner;
  private final InetAddress address;
  private final String text;
  private @Nullable Long network;
  private @Nullable Long lastHolder;

  HetznerAliasIpProvider(FloatingAddress settings, CloudAccountState account) {
    this.hetzner = new HetznerApi(settings, account);
    this.address = settings.address();
    this.text = Addresses.text(address);
  }

  private CloudJsonValue server(long id) throws CloudApiException {
    return hetzner.api.getShared("/servers/" + id).get("server");
  }

  /** Returns the ID of this server's private network that contains the address. */
  private long network() throws CloudApiException {
    if (network != null) {
      return network;
    }
    for (CloudJsonValue attached : server(hetzner.serverId()).get("private_net").items()) {
      long id = attached.get("network").number();
      if (CidrMatcher.contains(
          hetzner.api.getShared("/networks/" + id).get("network").get("ip_range").text(),
          address)) {
        network = id;
        return id;
      }
    }
    throw new CloudApiException(
        Reason.DENIED, "server " + hetzner.serverId() + " is in no network that has this address");
  }

  private List<String> aliases(CloudJsonValue server) throws CloudApiException {
    List<String> all = new ArrayList<>();
    for (CloudJsonValue attached : server.get("private_net").items()) {
      if (attached.get("network").number() == network()) {
        for (CloudJsonValue alias : attached.get("alias_ips").items()) {
          all.add(alias.text());
        }
      }
    }
    return all;
  }

  /**
   * Returns the server that has the alias, or null. The last known holder is checked first, because
   * listing all servers may take several requests.
   */
  private @Nullable CloudJsonValue holdingServer() throws CloudApiException {
    Long last = lastHolder;
    lastHolder = null;
    CloudJsonValue server = null;
    try {
      server = last == null ? null : server(last);
    } catch (CloudApiException e) {
      if (!e.code.equals("not_found")) {
        throw e;
      }
    }
    if (server == null || !aliases(server).contains(text)) {
      long _ = network();
      server = hetzner.find("servers", one -> aliases(one).contains(text));
    }
    lastHolder = server == null ? null : server.get("id").number();
    return server;
  }

  @Override
  public FloatingIpResponse.Holder holder() throws CloudApiException {
    CloudJsonValue server = holdingServer();
    return hetzner.holderResponse(server == null ? null : server.get("id").number());
  }

  @Override
  public void take() throws CloudApiException {
    synchronized (ALIAS_LIST_LOCK) {
      hetzner.api.reader.invalidate();
      CloudJsonValue holder = holdingServer();
      if (holder != null && holder.get("id").number() == hetzner.serverId()) {
        return;
      }
      if (holder != null) {
        change(
            holder.get("id").number(),
            aliases(holder).stream().filter(alias -> !alias.equals(text)).toList());
      }
      change(
          hetzner.serverId(),
          Stream.concat(aliases(server(hetzner.serverId())).stream(), Stream.of(text)).toList());
      lastHolder = hetzner.serverId();
    }
  }

  private void change(long server, List<String> aliases) throws CloudApiException {
    try {
      hetzner.runAction(
          "/servers/" + server + "/actions/change_alias_ips",
          Map.of("network", network(), "alias_ips", aliases));
    } catch (CloudApiException e) {
      if (e.reason == Reason.DENIED) {
        // The network may have been replaced by one with another ID.
        network = null;
      }
      throw e;
    }
  }

  @Override
  public void checkPermission() throws CloudApiException {
    hetzner.checkWritable("/servers/" + hetzner.serverId());
  }
}
