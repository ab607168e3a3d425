package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.BasicServiceKeywords.LB_KIND;
import static dev.sluice.config.read.service.BasicServiceKeywords.MATCH;
import static dev.sluice.config.read.service.BasicServiceKeywords.PROTOCOL;
import static dev.sluice.config.read.service.QuorumKeywords.SORRY_SERVER;
import static dev.sluice.config.read.service.QuorumKeywords.SORRY_SERVER_LVS_METHOD;
import static dev.sluice.config.read.service.RealServerKeywords.LVS_METHOD;
import static dev.sluice.config.read.service.SchedulingKeywords.SCHEDULER_FLAGS;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServerGroup.Entry.Range;
import dev.sluice.config.table.ParseContext;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the defaults for services in a cluster with sites (data centers). A service whose VIP is
 * announced to routers gets a hashing scheduler and direct routing. A real server in another site
 * gets full NAT or a tunnel.
 *
 * @param own the site of the director for which the file is loaded
 * @param written whether the site's networks need not be derived, because the file lists them or
 *     there is no other site
 * @param others the networks of the other sites
 * @param overlap a message that says which sites share a network, or null if none do
 * @param announced the VIPs of the announce block
 * @param ipvs whether the file selects the kernel's IPVS, which lacks maglev and full NAT
 */
public record SiteDefaults(
    Site own,
    boolean written,
    List<Net> others,
    @Nullable String overlap,
    Set<InetAddress> announced,
    boolean ipvs) {

  /** Applies the defaults to one service. Its protocol must already be set. */
  void apply(VirtualServerBuilder b, ServiceAddresses serviceAddresses, ParseContext context) {
    boolean isAnnounced = isAnnounced(b, serviceAddresses);
    if (isAnnounced) {
      applyAnnounced(b, context);
    }
    ForwardingMethod remote = remoteMethod(b, isAnnounced);
    if (remote == null) {
      return;
    }
    for (RealServerBuilder real : b.reals) {
      if (real.origin == null && isRemote(real.address)) {
        context.useDefault(real, LVS_METHOD, ForwardingMethodType.Value.of(remote));
      }
    }
    QuorumKeywords.SorryServerLine sorry = b.find(SORRY_SERVER);
    if (sorry != null
        && others.stream().anyMatch(network -> network.contains(sorry.address()))
        && isRemote(sorry.address())) {
      context.useDefault(b, SORRY_SERVER_LVS_METHOD, ForwardingMethodType.Value.of(remote));
    }
  }

  private void applyAnnounced(VirtualServerBuilder b, ParseContext context) {
    if (context.useDefault(b, LB_ALGO, ipvs ? "mh" : "maglev")
        && ipvs
        && !b.has(SCHEDULER_FLAGS)
        && context.useDefault(b, "mh-fallback", "")) {
      b.set(SCHEDULER_FLAGS, "mh-fallback");
    }
    context.useDefault(b, LB_KIND, ForwardingMethodType.Value.of(ForwardingMethod.DR));
  }

  /**
   * Returns the forwarding method for real servers in other sites, or null to keep the service's
   * method.
   *
   * <p>Full NAT is preferred, because it needs no setup on the servers. A DR service with an
   * announced VIP gets a tunnel instead: routers can move its connections between sites, and only a
   * tunnel can continue a connection that began with DR.
   */
  private @Nullable ForwardingMethod remoteMethod(VirtualServerBuilder b, boolean isAnnounced) {
    ForwardingMethod serviceMethod = b.has(LB_KIND) ? b.get(LB_KIND).method() : null;
    boolean fullNat = !ipvs && b.get(PROTOCOL) != Protocol.SCTP;
    if (serviceMethod == ForwardingMethod.DR) {
      return fullNat && !isAnnounced ? ForwardingMethod.FULLNAT : ForwardingMethod.TUN;
    }
    return serviceMethod == ForwardingMethod.NAT && fullNat ? ForwardingMethod.FULLNAT : null;
  }

  private boolean isRemote(InetAddress server) {
    return !own.tiers().owns(server) && hasKnownSite(server);
  }

  /** Returns whether the file determines if a server is in this site or not. */
  boolean hasKnownSite(InetAddress server) {
    return written
        || (!own.tiers().networks().isEmpty()
            && (own.tiers().owns(server) || others.stream().anyMatch(n -> n.contains(server))));
  }

  private boolean isAnnounced(VirtualServerBuilder b, ServiceAddresses serviceAddresses) {
    if (b.head instanceof VirtualServerBuilder.Head.Address(InetAddress address, int _)) {
      return announced.contains(address);
    }
    return announced.stream()
        .anyMatch(vip ->
            serviceAddresses.ranges().stream().anyMatch(range -> covers(range, vip))
                || b.all(MATCH).stream().anyMatch(match -> covers(match, vip)));
  }

  private static boolean covers(Range range, InetAddress vip) {
    return range.first().getClass() == vip.getClass()
        && Arrays.compareUnsigned(range.first().getAddress(), vip.getAddress()) <= 0
        && Arrays.compareUnsigned(vip.getAddress(), range.last().getAddress()) <= 0;
  }

  private static boolean covers(MarkMatch match, InetAddress vip) {
    MarkMatch.Net to = match.destination();
    return to != null && new Net(to.address(), to.bits()).contains(vip);
  }
}
