package dev.sluice.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Inspection.NewCheck;
import dev.sluice.api.status.CheckState;
import dev.sluice.api.status.StatusReport.CheckDetail;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.linux.Addresses;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells a new health check that has found a broken server from a mistyped check, by the results of
 * the identical check on the service's other servers. An instance serves one poll of {@link
 * TrialHealthGate}.
 */
final class NewCheckComparison {
  private final List<NewCheck> checks;
  private final HealthBaseline before;
  private final Instant begun;
  private final Map<NewCheck, Tally> tallies = new HashMap<>();

  /**
   * The results of one check.
   *
   * @param pending the servers on which the check may still pass
   * @param servers all servers of the service, except those that were out of service anyway
   */
  record Tally(int passing, int pending, int servers) {
    boolean provesCheck() {
      return passing > 0 && 2 * passing >= servers;
    }

    boolean mayProveCheck() {
      return pending > 0 && 2 * (passing + pending) >= servers;
    }
  }

  NewCheckComparison(ChangePreview change, HealthBaseline before, Instant begun) {
    this.checks = change.inspection().newChecks();
    this.before = before;
    this.begun = begun;
  }

  /** Returns the results of a server's check on all servers, or null if the check is not new. */
  @Nullable Tally of(Service service, Real real, String type) {
    return checks.stream()
        .filter(c -> c.service().equals(DirectorHealth.nameOf(service)) && c.type().equals(type))
        .filter(c -> c.endpoints().isEmpty() || c.endpoints().contains(endpoint(real)))
        .findFirst()
        .map(check -> tallies.computeIfAbsent(check, _ -> count(service, check)))
        .orElse(null);
  }

  private Tally count(Service service, NewCheck check) {
    Set<String> endpoints = Set.copyOf(check.endpoints());
    int passing = 0;
    int pending = 0;
    int servers = 0;
    for (Real real : service.reals()) {
      if (real.inMaintenance()
          || (HealthBaseline.isFailing(real) && before.wasDown(service, real))) {
        continue;
      }
      servers++;
      if (endpoints.isEmpty() || endpoints.contains(endpoint(real))) {
        List<CheckDetail> results =
            real.checks().stream().filter(c -> c.type().equals(check.type())).toList();
        if (!results.isEmpty() && results.stream().allMatch(c -> isFresh(c) && c.passed())) {
          passing++;
        } else if (results.stream().noneMatch(c -> isFresh(c) && c.phase() == CheckState.DOWN)) {
          pending++;
        }
      }
    }
    return new Tally(passing, pending, servers);
  }

  private boolean isFresh(CheckDetail result) {
    return result.at() != null && Instant.parse(result.at()).isAfter(begun);
  }

  private static String endpoint(Real real) {
    return Addresses.endpoint(real.address(), real.port());
  }
}
