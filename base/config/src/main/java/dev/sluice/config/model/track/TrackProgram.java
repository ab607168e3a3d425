package dev.sluice.config.model.track;

import dev.sluice.config.model.check.Checker;
import java.util.List;

/**
 * {@code vrrp_track_program}: health checks of a program on this machine move a priority.
 *
 * @param checks it is up while all pass; never empty
 */
public record TrackProgram(String name, List<Checker> checks) {
  public TrackProgram {
    checks = List.copyOf(checks);
  }
}
