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
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.config.model.service.VirtualServerGroup.Entry.Range;
import dev.sluice.config.table.ParseContext;
import java.net.InetAddress;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Applies the defaults for services in a cluster with sites (data centers). A service whose VIP is
 * announced to routers gets a hashing scheduler and direct routing. A real server in another site
 * gets full NAT or a tunnel.
 *
 * @param own the site of the director for which the file is loaded
 * @param overlap a message that says which sites share a network, or null if none do
 */
public record SiteDefaults(Site own, SiteLayout layout, @Nullable String overlap) {

  /** Applies the defaults to one service. Its protocol must already be set. */
  void apply(VirtualServerBuilder b, ServiceAddresses serviceAddresses, ParseContext context) {
    boolean isAnnounced = isAnnounced(b, serviceAddresses);
    if (isAnnounced) {
      applyAnnounced(b, context);
    }
    ForwardingMethod remote =
        layout.remoteMethod(
            b.has(LB_KIND) ? b.get(LB_KIND).method() : null, b.get(PROTOCOL), isAnnounced);
    if (remote == null) {
      return;
    }
    for (RealServerBuilder real : b.reals) {
      if (real.origin == null && layout.isRemote(real.address)) {
        context.useDefault(real, LVS_METHOD, ForwardingMethodType.Value.of(remote));
      }
    }
    QuorumKeywords.SorryServerLine sorry = b.find(SORRY_SERVER);
    if (sorry != null && layout.isRemoteSorryServer(sorry.address())) {
      context.useDefault(b, SORRY_SERVER_LVS_METHOD, ForwardingMethodType.Value.of(remote));
    }
  }

  private void applyAnnounced(VirtualServerBuilder b, ParseContext context) {
    boolean ipvs = layout.reach() == SiteLayout.Reach.TUNNEL;
    if (context.useDefault(b, LB_ALGO, ipvs ? "mh" : "maglev")
        && ipvs
        && !b.has(SCHEDULER_FLAGS)
        && context.useDefault(b, "mh-fallback", "")) {
      b.set(SCHEDULER_FLAGS, "mh-fallback");
    }
    context.useDefault(b, LB_KIND, ForwardingMethodType.Value.of(ForwardingMethod.DR));
  }

  private boolean isAnnounced(VirtualServerBuilder b, ServiceAddresses serviceAddresses) {
    if (b.head instanceof VirtualServerBuilder.Head.Address(InetAddress address, int _)) {
      return layout.announced().contains(address);
    }
    return layout.announced().stream()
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
