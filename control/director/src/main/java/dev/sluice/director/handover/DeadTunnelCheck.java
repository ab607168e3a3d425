package dev.sluice.director.handover;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.director.handover.SiteTopology.Director;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What dead tunnels mean for a planned move of clients between sites, by a drain or an undrain of a
 * site or a director. The open connections arrive at another site afterward, and reach their
 * servers only through a tunnel.
 *
 * @param warning the connections at risk, and what their servers need; null if there are none
 * @param isProven whether connections must move to a tunnel that has stopped answering, so that
 *     they will break
 */
record DeadTunnelCheck(@Nullable String warning, boolean isProven) {
  /** A dead tunnel from the director {@code to} to a server in the site of {@code from}. */
  private record Risk(Director from, Director to, DeadTunnel tunnel) {
    ServerWithoutVip target() {
      return tunnel.target();
    }

    InetAddress vip() {
      return target().service().address();
    }

    /** Returns whether the routers can choose another director in the server's own site. */
    boolean mayStayInSite(List<Director> remaining) {
      return remaining.stream()
          .anyMatch(d -> Objects.equals(d.site(), from.site()) && d.announced().contains(vip()));
    }
  }

  /**
   * Examines the move of clients from the directors that are drained to the remaining ones.
   *
   * @param connections counts the open connections of a service to a server
   */
  static DeadTunnelCheck ofDrain(
      List<Director> drained,
      List<Director> remaining,
      ToLongFunction<ServerWithoutVip> connections) {
    List<Risk> risks =
        risks(drained, remaining).filter(r -> r.to().announced().contains(r.vip())).toList();
    return new DeadTunnelCheck(
        describe(risks, connections),
        risks.stream()
            .anyMatch(r ->
                r.tunnel().hasAnswered()
                    && connections.applyAsLong(r.target()) > 0
                    && !r.mayStayInSite(remaining)));
  }

  /** Returns the warning for the return of clients to directors that are undrained, or null. */
  static @Nullable String warningOfReturn(
      List<Director> serving,
      List<Director> returning,
      ToLongFunction<ServerWithoutVip> connections) {
    return describe(risks(serving, returning).toList(), connections);
  }

  private static Stream<Risk> risks(List<Director> sources, List<Director> successors) {
    List<Risk> risks = new ArrayList<>();
    for (Director to : successors) {
      for (DeadTunnel tunnel : to.deadTunnels()) {
        sources.stream()
            .filter(
                from -> !Objects.equals(from.site(), to.site()) && serves(from, tunnel.target()))
            .findFirst()
            .ifPresent(from -> risks.add(new Risk(from, to, tunnel)));
      }
    }
    return risks.stream();
  }

  private static @Nullable String describe(
      List<Risk> risks, ToLongFunction<ServerWithoutVip> connections) {
    if (risks.isEmpty()) {
      return null;
    }
    Map<ServerWithoutVip, List<Risk>> byServer =
        risks.stream().collect(groupingBy(Risk::target, LinkedHashMap::new, toList()));
    List<String> servers = new ArrayList<>();
    byServer.forEach(
        (target, alike) -> servers.add(describeServer(alike, connections.applyAsLong(target))));
    return "tunnels to site %s fail their probes, which puts %s at risk: %s%s"
        .formatted(
            HandoverMessages.abbreviate(
                risks.stream().map(r -> String.valueOf(r.from().site())).distinct().toList(), ", "),
            Wording.count(byServer.keySet().stream().mapToLong(connections).sum(), "connection"),
            HandoverMessages.abbreviate(servers, "; "),
            risks.stream().allMatch(r -> r.tunnel().isRefused())
                ? ""
                : ". If that is done, a firewall drops the tunnel or its replies");
  }

  private static String describeServer(List<Risk> risks, long connections) {
    String server = Addresses.text(risks.getFirst().target().server()) + " (" + connections + ")";
    String directors =
        HandoverMessages.abbreviate(risks.stream().map(r -> r.to().name()).toList(), ", ");
    // One refusal proves that the server has its end of the tunnel.
    if (risks.stream().anyMatch(r -> r.tunnel().isRefused())) {
      return "%s refuses the probes of %s, and its service must listen on all addresses"
          .formatted(server, directors);
    }
    return "%s %s %s, and needs 'sluice realserver add %s --tunnel --persist'"
        .formatted(
            server,
            risks.stream().anyMatch(r -> r.tunnel().hasAnswered())
                ? "has stopped answering"
                : "has never answered",
            directors,
            Addresses.text(risks.getFirst().vip()));
  }

  /** A site that lists no networks owns all servers. */
  private static boolean serves(Director inside, ServerWithoutVip target) {
    List<Net> networks = inside.networks();
    return inside.announced().contains(target.service().address())
        && (networks.isEmpty() || networks.stream().anyMatch(net -> net.contains(target.server())));
  }
}
