package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.PoolKeywords.SORRY_SERVER;
import static dev.sluice.config.read.service.PoolKeywords.SORRY_SERVER_LVS_METHOD;
import static dev.sluice.config.read.service.RealServerKeywords.LVS_METHOD;
import static dev.sluice.config.read.service.SchedulingKeywords.SCHEDULER_FLAGS;
import static dev.sluice.config.read.service.ServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.ServiceKeywords.LB_KIND;
import static dev.sluice.config.read.service.ServiceKeywords.MATCH;
import static dev.sluice.config.read.service.ServiceKeywords.PROTOCOL;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServerGroup.Entry.Range;
import dev.sluice.config.table.Context;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The defaults of a cluster with sites.
 *
 * @param own the site of the director that the file is read for
 * @param written whether the file states its networks, so that all other servers are remote
 * @param others the networks of the other sites
 * @param overlap which sites share a network, in words; null: none do
 * @param ipvs whether the file asks for the kernel's IPVS, which lacks maglev and full NAT
 */
public record SiteDefaults(
    Site own,
    boolean written,
    List<Net> others,
    @Nullable String overlap,
    Set<InetAddress> announced,
    boolean ipvs) {

  /** Completes a service whose protocol is known. */
  void apply(VirtualServerBuilder b, ServiceAddresses front, Context context) {
    boolean isAnnounced = isAnnounced(b, front);
    if (isAnnounced) {
      applyAnnounced(b, context);
    }
    ForwardingMethod remote = remoteMethod(b, isAnnounced);
    if (remote == null) {
      return;
    }
    for (RealServerBuilder real : b.reals) {
      if (real.origin == null && isRemote(real.address)) {
        context.useDefault(real, LVS_METHOD, LbKind.Value.of(remote));
      }
    }
    PoolKeywords.Sorry sorry = b.find(SORRY_SERVER);
    if (sorry != null
        && others.stream().anyMatch(network -> network.contains(sorry.address()))
        && isRemote(sorry.address())) {
      context.useDefault(b, SORRY_SERVER_LVS_METHOD, LbKind.Value.of(remote));
    }
  }

  private void applyAnnounced(VirtualServerBuilder b, Context context) {
    if (context.useDefault(b, LB_ALGO, ipvs ? "mh" : "maglev")
        && ipvs
        && !b.has(SCHEDULER_FLAGS)
        && context.useDefault(b, "mh-fallback", "")) {
      b.set(SCHEDULER_FLAGS, "mh-fallback");
    }
    context.useDefault(b, LB_KIND, LbKind.Value.of(ForwardingMethod.DR));
  }

  /**
   * Full NAT needs nothing on the servers. But routers move the connections of an announced VIP
   * between sites, and only a tunnel continues one that began with DR.
   *
   * @return null: the service's own method is kept
   */
  private @Nullable ForwardingMethod remoteMethod(VirtualServerBuilder b, boolean isAnnounced) {
    ForwardingMethod own = b.has(LB_KIND) ? b.get(LB_KIND).method() : null;
    boolean fullNat = !ipvs && b.get(PROTOCOL) != Protocol.SCTP;
    if (own == ForwardingMethod.DR) {
      return fullNat && !isAnnounced ? ForwardingMethod.FULLNAT : ForwardingMethod.TUN;
    }
    return own == ForwardingMethod.NAT && fullNat ? ForwardingMethod.FULLNAT : null;
  }

  private boolean isRemote(InetAddress server) {
    return !own.tiers().owns(server) && isPlaced(server);
  }

  /** Whether the file tells if a server is in this site. */
  boolean isPlaced(InetAddress server) {
    return written
        || (!own.tiers().networks().isEmpty()
            && (own.tiers().owns(server) || others.stream().anyMatch(n -> n.contains(server))));
  }

  private boolean isAnnounced(VirtualServerBuilder b, ServiceAddresses front) {
    if (b.head instanceof VirtualServerBuilder.Head.Address(InetAddress address, int _)) {
      return announced.contains(address);
    }
    return announced.stream()
        .anyMatch(vip ->
            front.ranges().stream().anyMatch(range -> covers(range, vip))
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
