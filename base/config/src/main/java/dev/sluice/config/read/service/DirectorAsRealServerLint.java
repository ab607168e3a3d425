package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.DiagnosticCollector;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Recommends direct routing if a director of the cluster is also a real server of a service that
 * uses NAT or full NAT. See docs/how-to/proxies.md#both-machines-serve.
 */
final class DirectorAsRealServerLint {
  private static final String REMEDY =
      "use lb_kind DR, with the service's port in each real_server; sluice then prepares the directors"
          + " itself";

  private final List<Cluster.Director> directors;
  private final DiagnosticCollector diagnostics;

  DirectorAsRealServerLint(@Nullable Cluster cluster, DiagnosticCollector diagnostics) {
    this.directors =
        cluster == null || cluster.directorsOfLocalSite().size() < 2
            ? List.of()
            : cluster.directorsOfLocalSite();
    this.diagnostics = diagnostics;
  }

  /** Checks one service. The builder {@code b} supplies the location for the diagnostic. */
  void check(VirtualServerBuilder b, VirtualServer service) {
    Optional<Cluster.Director> withNat = findDirectorServingWith(ForwardingMethod.NAT, service);
    if (withNat.isPresent()) {
      diagnostics.lint(
          b.at,
          "director-as-nat-server",
          "virtual_server "
              + b.label()
              + " uses NAT, and director "
              + withNat.get()
              + " is one of its real servers",
          "as backup, a director answers clients directly instead of through the master, so its"
              + " connections fail",
          REMEDY);
      return;
    }
    findDirectorServingWith(ForwardingMethod.FULLNAT, service)
        .ifPresent(director ->
            diagnostics.info(
                b.at,
                "director-as-fnat-server",
                "virtual_server "
                    + b.label()
                    + " uses full NAT, and director "
                    + director
                    + " is one of its real servers",
                "the connections to a director's own server break when the VIP moves to or from"
                    + " that director",
                "keep full NAT if programs on the directors connect to the VIP; otherwise "
                    + REMEDY));
  }

  private Optional<Cluster.Director> findDirectorServingWith(
      ForwardingMethod method, VirtualServer service) {
    for (Cluster.Director director : directors) {
      for (RealServer real : service.serversAndTemplates()) {
        if (real.forwarding().method() == method && real.address().equals(director.address())) {
          return Optional.of(director);
        }
      }
    }
    return Optional.empty();
  }
}
