package dev.sluice.cli.doctor;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.LinkProbe;
import dev.sluice.diagnose.symptom.NetworkContext;
import dev.sluice.diagnose.symptom.SymptomText;
import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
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
 * Servers for direct routing that this machine reaches by a router. Only said of services whose
 * address is on a link of this machine: a file may be tested where it is not to run.
 */
public final class RoutedServers {
  private RoutedServers() {}

  /** A warning of {@code check} for each of them. */
  public static List<Diagnostic> warnings(LoadResult loaded) {
    List<Diagnostic> all = new ArrayList<>();
    List<Symptom.BehindRouter> signs = signs(loaded.configuration());
    if (signs.isEmpty()) {
      return all;
    }
    var names = NameLookup.of(loaded.configuration());
    for (Symptom.BehindRouter sign : signs) {
      Explanation e = SymptomText.of(sign, NetworkContext.UNKNOWN, names);
      VirtualServer.Key key = sign.scope().service();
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

  /** Those of a configuration. */
  public static List<Symptom.BehindRouter> signs(Configuration configuration) {
    List<VirtualServer> direct =
        configuration.virtualServers().stream()
            .filter(s -> s.key().mark() == 0)
            .filter(s -> s.realServers().stream().anyMatch(RoutedServers::direct))
            .toList();
    if (direct.isEmpty()) {
      return List.of();
    }
    try {
      Set<InetAddress> here =
          LinkProbe.near(direct.stream().map(s -> s.key().address()).collect(Collectors.toSet()));
      var signs = new ArrayList<Symptom.BehindRouter>();
      for (VirtualServer s : direct) {
        List<RealServer> servers =
            here.contains(s.key().address())
                ? s.realServers().stream().filter(RoutedServers::direct).toList()
                : List.of();
        Map<InetAddress, InetAddress> routers =
            LinkProbe.routers(
                servers.stream().map(RealServer::address).collect(Collectors.toSet()));
        for (RealServer r : servers) {
          InetAddress router = routers.get(r.address());
          if (router != null) {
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
      return List.of(); // nothing can be said without the routing table
    }
  }

  private static boolean direct(RealServer server) {
    return server.forwarding().method() == ForwardingMethod.DR;
  }
}
