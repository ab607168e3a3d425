package dev.sluice.diagnose.symptom;

import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.diagnose.symptom.DirectRoutingSynProbe.Request;
import dev.sluice.diagnose.symptom.ForwardingLoopProbe.FramePath;
import dev.sluice.diagnose.symptom.ServerProbeResult.Direct;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tests whether real servers on this host's links send their replies to clients through this host,
 * as NAT requires. It sends the SYN that NAT would forward for a client, watches for the reply, and
 * resets the connection. A SYN from this host's own address shows whether the server answers at
 * all. A call blocks for up to a second for each address family.
 */
final class NatReturnProbe {
  /** A server, and the clients of its IP version whose routes are tested. */
  record Target(InetAddress server, int port, List<InetAddress> clients) {}

  private record Requests(Request own, List<Request> ofClients) {}

  private NatReturnProbe() {}

  /**
   * Probes the targets. A server to which no frame can be sent is left out of the result.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  static Map<Target, Result> probe(Collection<Target> targets, Set<InetAddress> vips) {
    Map<Target, Requests> planned = plan(targets, vips);
    Map<FailingServerProbe.Target, ServerProbeResult> replies = new HashMap<>();
    for (boolean ipv4 : new boolean[] {true, false}) {
      List<Request> all = new ArrayList<>();
      planned.forEach((target, requests) -> {
        if (target.server instanceof Inet4Address == ipv4) {
          all.add(requests.own);
          all.addAll(requests.ofClients);
        }
      });
      if (!all.isEmpty()) {
        replies.putAll(DirectRoutingSynProbe.probe(all, ipv4, false));
      }
    }
    Map<Target, Result> results = new HashMap<>();
    planned.forEach((target, requests) -> {
      if (replies.get(requests.own.target()) == Direct.REFUSES
          && requests.ofClients.stream()
              .noneMatch(q -> replies.get(q.target()) == Direct.ANSWERS)) {
        results.put(target, Result.REFUSED);
      } else if (requests.ofClients.stream()
          .anyMatch(q -> replies.get(q.target()) != Direct.SILENT)) {
        results.put(target, Result.ACCEPTED);
      } else if (replies.get(requests.own.target()) == Direct.ANSWERS) {
        results.put(target, Result.SILENT);
      }
    });
    return results;
  }

  private static Map<Target, Requests> plan(Collection<Target> targets, Set<InetAddress> vips) {
    Map<Target, Requests> planned = new HashMap<>();
    try (var netlink = RtnetlinkClient.open()) {
      Map<Integer, Link> links = new HashMap<>();
      netlink.links().forEach(link -> links.put(link.index(), link));
      List<Neighbour> neighbours = netlink.neighbours();
      var routes = new VrfRouteLookup(netlink);
      var sources = new ProbeSourceSelector(netlink.addresses(), vips);
      for (Target target : targets) {
        FramePath path =
            LinkFaultProbe.framePath(
                new LinkFaultProbe.DirectServer(target.server, target.server),
                LinkFaultProbe.route(routes, target.server),
                links,
                neighbours,
                sources);
        if (path != null) {
          planned.put(
              target,
              new Requests(
                  request(target, path, path.from()),
                  target.clients.stream().map(client -> request(target, path, client)).toList()));
        }
      }
    }
    return planned;
  }

  private static Request request(Target target, FramePath path, InetAddress source) {
    // The replies are reported by target, so the source takes the place of the unused VIP there.
    return new Request(
        new FailingServerProbe.Target(target.server, target.port, source, target.port, false),
        new FramePath(path.about(), path.ifindex(), path.source(), source, path.to()),
        target.port);
  }
}
