package dev.sluice.config.read.service;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Warns about inconsistent names of real servers, with which {@code sluice drain server NAME} would
 * drain several hosts, or would miss a host in some of its services.
 */
final class RealServerNameLint {
  private RealServerNameLint() {}

  /**
   * Checks all services, including those reused from the previous load, because the result for one
   * service depends on the others.
   */
  static void run(List<VirtualServerBuilder> services, DiagnosticCollector diagnostics) {
    Map<InetAddress, String> names = new HashMap<>();
    services.forEach(b -> collect(b, names));
    if (!names.isEmpty()) {
      services.forEach(b -> check(b, names, diagnostics));
    }
  }

  private static void collect(VirtualServerBuilder b, Map<InetAddress, String> names) {
    for (RealServer real : servers(b)) {
      String name = real.name();
      if (name != null) {
        names.putIfAbsent(real.address(), name);
      }
    }
  }

  private static List<RealServer> servers(VirtualServerBuilder b) {
    VirtualServer service = b.server;
    return service == null ? List.of() : service.realServers();
  }

  private static void check(
      VirtualServerBuilder b, Map<InetAddress, String> names, DiagnosticCollector diagnostics) {
    Map<String, InetAddress> addresses = new HashMap<>();
    for (RealServer real : servers(b)) {
      String name = real.name();
      if (name != null) {
        InetAddress first = addresses.putIfAbsent(name, real.address());
        if (first != null && !first.equals(real.address())) {
          diagnostics.lint(
              b.at,
              "duplicate-name",
              "%s and %s of virtual_server %s are both named %s"
                  .formatted(
                      Addresses.text(first), Addresses.text(real.address()), b.label(), name),
              "'sluice drain server " + name + "' drains both",
              "give each machine its own name");
        }
      } else if (names.containsKey(real.address())) {
        String elsewhere = names.get(real.address());
        diagnostics.lint(
            b.at,
            "missing-name",
            "real_server %s has no name in virtual_server %s, but is named %s elsewhere"
                .formatted(Addresses.text(real.address()), b.label(), elsewhere),
            "'sluice drain server " + elsewhere + "' does not drain it here",
            "add 'name " + elsewhere + "' to this real_server");
      }
    }
    // A host may have a different name for each port, provided that the service also lists it under
    // its first name.
    for (RealServer real : servers(b)) {
      String elsewhere = names.get(real.address());
      if (real.name() != null
          && elsewhere != null
          && !real.name().equals(elsewhere)
          && !real.address().equals(addresses.get(elsewhere))) {
        diagnostics.lint(
            b.at,
            "other-name",
            "real_server %s is named %s in virtual_server %s, but %s elsewhere"
                .formatted(Addresses.text(real.address()), real.name(), b.label(), elsewhere),
            "'sluice drain server " + elsewhere + "' does not drain it here",
            "give the machine one name, unless its ports are drained separately");
      }
    }
  }
}
