package dev.sluice.cli.doctor;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.LinkFaultProbe;
import dev.sluice.diagnose.symptom.SymptomExplainer;
import dev.sluice.diagnose.symptom.SymptomNetworkContext;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds direct-routing servers that this host reaches only through a router, for {@code sluice
 * check} and {@code sluice doctor}. Direct routing rewrites only the MAC address, so its servers
 * must be on the director's link.
 *
 * <p>Only services whose VIP is on a link of this host are checked, because a file may be tested on
 * a host where it will never run.
 */
public final class ServerBehindRouterCheck {
  private ServerBehindRouterCheck() {}

  /**
   * Returns a warning of {@code sluice check} for each direct-routing server that is behind a
   * router.
   */
  public static List<Diagnostic> warnings(LoadResult loaded) {
    List<Diagnostic> all = new ArrayList<>();
    List<Symptom.BehindRouter> signs = findSymptoms(loaded.configuration());
    if (signs.isEmpty()) {
      return all;
    }
    var names = ServiceNameLookup.of(loaded.configuration());
    for (Symptom.BehindRouter symptom : signs) {
      SymptomExplanation e = SymptomExplainer.of(symptom, SymptomNetworkContext.UNKNOWN, names);
      VirtualServer.Key key = symptom.scope().service();
      String block = "virtual_server " + Addresses.text(key.address()) + " " + key.port();
      all.add(
          new Diagnostic(
              Diagnostic.Severity.WARNING,
              "server-behind-router",
              loaded.positions().of(block).orElse(null),
              null,
              e.subject() + ": " + e.fact(),
              e.likely(),
              e.remedy(),
              false,
              List.of()));
    }
    return all;
  }

  /**
   * Returns a symptom (a description of the fault, in the form that the daemon reports) for each
   * direct-routing server that is behind a router.
   */
  public static List<Symptom.BehindRouter> findSymptoms(Configuration configuration) {
    List<VirtualServer> direct =
        configuration.virtualServers().stream()
            .filter(s -> s.key().mark() == 0)
            .filter(
                s -> s.realServers().stream().anyMatch(ServerBehindRouterCheck::usesDirectRouting))
            .toList();
    if (direct.isEmpty()) {
      return List.of();
    }
    try {
      Set<InetAddress> here =
          LinkFaultProbe.localOrOnLink(
              direct.stream().map(s -> s.key().address()).collect(Collectors.toSet()));
      List<VirtualServer> local =
          direct.stream().filter(s -> here.contains(s.key().address())).toList();
      Map<InetAddress, InetAddress> routers =
          LinkFaultProbe.routers(
              local.stream()
                  .flatMap(s -> s.realServers().stream())
                  .filter(ServerBehindRouterCheck::usesDirectRouting)
                  .map(RealServer::address)
                  .collect(Collectors.toSet()));
      var signs = new ArrayList<Symptom.BehindRouter>();
      for (VirtualServer s : local) {
        for (RealServer r : s.realServers()) {
          InetAddress router = routers.get(r.address());
          if (router != null && usesDirectRouting(r)) {
            var scope =
                new Symptom.Scope(
                    s.key(),
                    ForwardingMethod.DR,
                    List.of(new RealKey(r.address(), r.port())),
                    s.realServers().size() == 1);
            signs.add(new Symptom.BehindRouter(scope, router));
          }
        }
      }
      return signs;
    } catch (SyscallException e) {
      return List.of(); // the routing table cannot be read
    }
  }

  private static boolean usesDirectRouting(RealServer server) {
    return server.forwarding().method() == ForwardingMethod.DR;
  }
}
