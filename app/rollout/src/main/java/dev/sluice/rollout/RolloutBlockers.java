package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects all reasons against a rollout, so that nobody overrides one with {@code --force} without
 * having seen the others. Some reasons can be overridden, and others always refuse the change. Each
 * comes with a remedy, which names the narrowest way out, and {@code --force} only if there is no
 * other.
 *
 * <p>{@link RolloutCoordinator} creates one instance and passes it to every check, on the command's
 * main thread.
 */
final class RolloutBlockers {
  private final boolean force;
  private final CommandWording wording;
  private final Set<String> refusals = new LinkedHashSet<>();
  private final Set<String> overridden = new LinkedHashSet<>();

  RolloutBlockers(boolean force, CommandWording wording) {
    this.force = force;
    this.wording = wording;
  }

  CommandWording wording() {
    return wording;
  }

  /** Returns a command in quotes, as a remedy advises it. */
  String quote(String command) {
    return "'" + wording.command(command) + "'";
  }

  /** As {@link #quote}, for a command that logs in as this one does. */
  String quoteRollout(String command) {
    return quote(command + wording.login());
  }

  /**
   * Returns the reasons, each followed by its remedy. An empty list means that the change may
   * begin.
   */
  List<String> refusals() {
    return List.copyOf(refusals);
  }

  /**
   * Throws to end the trial (the test run of the new files) with these reasons, unless {@code
   * --force} overrides them.
   */
  void failUnlessForced(List<String> reasons, String remedy) {
    refuseUnlessForced(reasons, remedy);
    if (!force) {
      throw CommandException.failed(String.join("\n", refusals));
    }
  }

  List<String> overridden() {
    return List.copyOf(overridden);
  }

  void refuseUnlessForced(List<String> reasons, String remedy) {
    if (force) {
      overridden.addAll(reasons);
    } else {
      refuseIfAny(reasons, remedy);
    }
  }

  void refuseIfAny(List<String> reasons, String remedy) {
    if (!reasons.isEmpty()) {
      refuseIfAny(reasons);
      // Several directors may share a remedy. Remove and add it again, so that it is printed once,
      // after the last of them.
      remedy.lines().forEach(refusals::remove);
      refuseIfAny(List.of(remedy));
    }
  }

  void refuseIfAny(List<String> reasons) {
    reasons.stream().flatMap(String::lines).forEach(refusals::add);
  }
}
