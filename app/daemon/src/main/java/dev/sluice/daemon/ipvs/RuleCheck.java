package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.director.manual.IpvsMapping;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.source.ServiceFacts;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Asks the plane whether it can do what an ipvsadm command wants. On the core thread. */
final class RuleCheck {
  private final ServiceFacts services;
  private final Ipvs.PlaneOpener opener;

  RuleCheck(ServiceFacts services, Ipvs.PlaneOpener opener) {
    this.services = services;
    this.opener = opener;
  }

  /**
   * Why no packet would reach the server that a command asks for; null: they do, or a plane will
   * tell. Of many at once {@code status} tells it.
   */
  @Nullable String fault(IpvsChange change) {
    Plane plane = services.plane();
    IpvsKey key = change.key();
    IpvsServer server = change.server();
    if (plane == null
        || key == null
        || server == null
        || change.operation() == IpvsChange.Operation.DELETE_SERVER) {
      return null;
    }
    var faults = plane.unusable(IpvsMapping.key(key), List.of(IpvsMapping.real(server)));
    return faults.isEmpty() ? null : server.address() + ": " + faults.values().iterator().next();
  }

  /** Whether the plane can do what the service would be. */
  IpvsOutcome carried(IpvsRules.Rule rule) {
    if (rule.service().scheduler().equals("none")) {
      return IpvsOutcome.DONE;
    }
    Plane plane = services.plane();
    try {
      plane = plane == null ? opener.open() : plane;
      if (plane == null) {
        return IpvsOutcome.invalid(
            "the daemon runs with --plane none: it forwards nothing; start it without that option");
      }
      var table = new ServiceTable(List.of(IpvsMapping.service(rule)));
      for (Plane.Unsupported u : plane.unsupported(table)) {
        return IpvsOutcome.invalid(u.reason() + "; use " + u.remedy());
      }
    } catch (PlaneException e) {
      return IpvsOutcome.invalid(String.valueOf(e.getMessage()));
    }
    return IpvsOutcome.DONE;
  }
}
