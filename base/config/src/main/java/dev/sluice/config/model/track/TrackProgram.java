package dev.sluice.config.model.track;

import dev.sluice.config.model.check.Checker;
import java.util.List;

/**
 * A {@code vrrp_track_program} block: a tracker that runs health checks against a program on this
 * host. It adjusts the priority of the VRRP instances that use it.
 *
 * @param checks the checks that must all pass; never empty
 */
public record TrackProgram(String name, List<Checker> checks) {
  public TrackProgram {
    checks = List.copyOf(checks);
  }
}
