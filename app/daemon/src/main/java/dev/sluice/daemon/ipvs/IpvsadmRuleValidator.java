package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.source.ServiceStateSources;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates an ipvsadm command against the data plane before the command is applied: the plane must
 * support the service, and packets must be able to reach the server. {@link IpvsadmService} calls
 * the validator on the core thread.
 */
final class IpvsadmRuleValidator {
  private final ServiceStateSources services;
  private final IpvsadmService.PlaneOpener opener;

  IpvsadmRuleValidator(ServiceStateSources services, IpvsadmService.PlaneOpener opener) {
    this.services = services;
    this.opener = opener;
  }

  /**
   * Returns the reason why no packet would reach the server that a command adds or edits. Returns
   * null if the server is reachable, or if there is no plane to ask yet. Only single commands are
   * checked in this way; for a batch, {@code sluice status} reports the unreachable servers.
   */
  @Nullable String unreachableReason(IpvsChange change) {
    DataPlane plane = services.plane();
    IpvsKey key = change.key();
    IpvsServer server = change.server();
    if (plane == null
        || key == null
        || server == null
        || change.operation() == IpvsChange.Operation.DELETE_SERVER) {
      return null;
    }
    var faults =
        plane.unusableServers(
            IpvsadmRecordConverter.key(key), List.of(IpvsadmRecordConverter.real(server)));
    return faults.isEmpty() ? null : server.address() + ": " + faults.values().iterator().next();
  }

  /**
   * Returns a successful outcome if the plane supports the rule's service, and otherwise the reason
   * why it does not. Loads the plane if there is none yet.
   */
  IpvsOutcome validateSupported(IpvsRules.Rule rule) {
    // A service without a scheduler is only listed, and never reaches the plane.
    if (rule.service().scheduler().equals("none")) {
      return IpvsOutcome.DONE;
    }
    DataPlane plane = services.plane();
    try {
      plane = plane == null ? opener.open() : plane;
      if (plane == null) {
        return IpvsOutcome.invalid(
            "the daemon runs with --plane none: it forwards nothing; start it without that option");
      }
      var table = new ServiceTable(List.of(IpvsadmRecordConverter.service(rule)));
      for (DataPlane.Unsupported u : plane.unsupportedServices(table)) {
        return IpvsOutcome.invalid(u.reason() + "; use " + u.remedy());
      }
    } catch (PlaneException e) {
      return IpvsOutcome.invalid(String.valueOf(e.getMessage()));
    }
    return IpvsOutcome.DONE;
  }
}
