package dev.sluice.director.port;

import dev.sluice.api.Failure;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;

/**
 * An operator's command to move VIPs between directors: a switchover, or the drain or undrain of a
 * director or a site. The daemon passes it to the director in a {@link
 * DirectorInput.CommandReceived}, and receives the {@link Outcome} in a {@link
 * DirectorEffect.RespondToCommand}.
 */
public sealed interface HandoverCommand {

  /** The command {@code sluice switchover}. */
  record Switchover(SwitchoverOrder request, boolean dryRun) implements HandoverCommand {}

  /** The commands {@code sluice drain director} and {@code undrain director}. */
  record DrainDirector(DirectorOrder request) implements HandoverCommand {}

  /** The commands {@code sluice drain site} and {@code undrain site}. */
  record DrainSite(String site, DirectorOrder request) implements HandoverCommand {}

  /** The result of a command. */
  sealed interface Outcome {}

  /** The result of a switchover. */
  record Switched(SwitchoverAnswer response) implements Outcome {}

  /** The result of a drain or an undrain. */
  record Drained(DirectorAnswer response) implements Outcome {}

  /**
   * The command has failed, because it names nothing that exists or because the daemon is stopping.
   */
  record Failed(Failure failure) implements Outcome {
    /** The result of any command while the daemon is stopping. */
    public static final Failed DAEMON_STOPPING = new Failed(new Failure("the daemon is stopping"));
  }

  /** Returns whether the command moves VIPs away, unlike a dry run or the end of a drain. */
  default boolean movesAway() {
    return switch (this) {
      case Switchover it -> !it.request().back() && !it.dryRun();
      case DrainDirector it -> !it.request().back() && !it.request().dryRun();
      case DrainSite it -> !it.request().back() && !it.request().dryRun();
    };
  }

  /** Returns whether the command has {@code --force}. */
  default boolean isForced() {
    return switch (this) {
      case Switchover it -> it.request().force();
      case DrainDirector it -> it.request().force();
      case DrainSite it -> it.request().force();
    };
  }

  /** Returns whether the response waits until the other directors have the clients. */
  default boolean waitsForClients() {
    return switch (this) {
      case Switchover _ -> true;
      case DrainDirector drain -> drain.request().waits();
      case DrainSite drain -> drain.request().waits();
    };
  }
}
