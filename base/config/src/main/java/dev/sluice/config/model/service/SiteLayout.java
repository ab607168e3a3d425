package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which real servers are in other sites (data centers), and how this director reaches them. The
 * parser applies this rule to the servers of the file, and the director to those that commands add.
 *
 * @param own the servers and thresholds of this director's site
 * @param written whether the site's networks need not be derived, because the file lists them or
 *     there is no other site
 * @param others the networks of each other site of the {@code cluster} block
 * @param announced the VIPs of the announce block
 * @param reach the methods that sluice may choose for a server of another site
 */
public record SiteLayout(
    Site.Tiers own,
    boolean written,
    Map<String, List<Net>> others,
    Set<InetAddress> announced,
    Reach reach) {

  /** The methods that sluice may choose for a server of another site. */
  public enum Reach {
    /** None, because only a {@code cluster} block with sites turns the default on. */
    AS_WRITTEN,
    /** The kernel's IPVS lacks full NAT. */
    TUNNEL,
    TUNNEL_OR_FULL_NAT
  }

  public SiteLayout {
    others = Map.copyOf(others);
    announced = Set.copyOf(announced);
  }

  /** Returns the layout of a {@code site} block in a file that names no other sites. */
  public static SiteLayout of(Site site) {
    return new SiteLayout(site.tiers(), true, Map.of(), Set.of(), Reach.AS_WRITTEN);
  }

  /**
   * Returns the forwarding method for real servers in other sites, or null to keep the service's
   * method.
   *
   * <p>Full NAT is preferred, because it needs no setup on the servers. A DR service with an
   * announced VIP gets a tunnel instead: routers can move its connections between sites, and only a
   * tunnel can continue a connection that began with DR.
   */
  public @Nullable ForwardingMethod remoteMethod(
      @Nullable ForwardingMethod serviceMethod, Protocol protocol, boolean isAnnounced) {
    boolean fullNat = reach == Reach.TUNNEL_OR_FULL_NAT && protocol != Protocol.SCTP;
    if (serviceMethod == ForwardingMethod.DR && reach != Reach.AS_WRITTEN) {
      return fullNat && !isAnnounced ? ForwardingMethod.FULLNAT : ForwardingMethod.TUN;
    }
    return serviceMethod == ForwardingMethod.NAT && fullNat ? ForwardingMethod.FULLNAT : null;
  }

  /** Returns whether a real server is known to be outside this site. */
  public boolean isRemote(InetAddress server) {
    return !own.owns(server) && hasKnownSite(server);
  }

  /**
   * Returns whether a sorry server is in another site. One that is merely outside this site's
   * networks may run on the director itself.
   */
  public boolean isRemoteSorryServer(InetAddress server) {
    return isRemote(server) && isInOtherSite(server);
  }

  /** Returns whether the file determines if a server is in this site or not. */
  public boolean hasKnownSite(InetAddress server) {
    return written || (!own.networks().isEmpty() && (own.owns(server) || isInOtherSite(server)));
  }

  private boolean isInOtherSite(InetAddress server) {
    return others.values().stream().flatMap(List::stream).anyMatch(net -> net.contains(server));
  }
}
