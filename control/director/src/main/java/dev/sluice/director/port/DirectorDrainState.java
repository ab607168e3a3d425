package dev.sluice.director.port;

import dev.sluice.api.maintenance.RestartDrain;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What operators have moved away from this director, and what ends that. It is the one record of
 * {@code switchover}, {@code drain director} and {@code drain machine}. The first three components
 * are the drain's scope.
 *
 * @param instances the VRRP instances on standby, each with the time at which its standby began
 * @param routesSince since when the announced addresses are drained, or null if they are not
 * @param directorSince since when the director is drained as a whole, which covers the instances
 *     that are added later, or null if only the listed instances and the routes are drained
 * @param until what ends the drain if no command does
 */
public record DirectorDrainState(
    Map<String, Instant> instances,
    @Nullable Instant routesSince,
    @Nullable Instant directorSince,
    Until until) {

  /** The state of a director on which nothing is drained. */
  public static final DirectorDrainState NONE =
      new DirectorDrainState(Map.of(), null, null, new Until.Reboot());

  public DirectorDrainState {
    instances = Map.copyOf(instances);
  }

  /** The condition that ends a drain. An operator's command ends every kind. */
  public sealed interface Until {
    /** A reboot ends the drain. A failover also ends it for the instance that becomes master. */
    record Reboot() implements Until {}

    /** The restarted daemon takes these instances and the routes back as soon as it can serve. */
    record Restart(Set<String> masters) implements Until {}

    /** Only a command ends the drain. After a takeover, the director hands over again. */
    record Command() implements Until {}
  }

  /** Returns the state that a daemon finds after a reboot. */
  public DirectorDrainState afterReboot() {
    return until instanceof Until.Command ? this : NONE;
  }

  /**
   * Returns the state with which a daemon starts if its predecessor was drained for the restart.
   * The former backups only leave standby. An upgrade does not end the drain of a machine.
   */
  public DirectorDrainState afterRestartDrain(RestartDrain drain) {
    if (until instanceof Until.Command) {
      return this;
    }
    Map<String, Instant> remaining = new HashMap<>(instances);
    remaining.keySet().removeAll(drain.backups());
    return new DirectorDrainState(remaining, routesSince, null, new Until.Restart(drain.masters()));
  }

  /** Returns a copy with other instances on standby. */
  public DirectorDrainState withInstances(Map<String, Instant> next) {
    return new DirectorDrainState(next, routesSince, directorSince, until);
  }

  /** Returns a copy whose routes are drained since the given time, or not at all if it is null. */
  public DirectorDrainState withRoutesSince(@Nullable Instant since) {
    return new DirectorDrainState(instances, since, directorSince, until);
  }

  /** Returns a copy that covers the whole director since the given time, unless that is null. */
  public DirectorDrainState withDirector(@Nullable Instant since, Until next) {
    return new DirectorDrainState(instances, routesSince, since, next);
  }
}
