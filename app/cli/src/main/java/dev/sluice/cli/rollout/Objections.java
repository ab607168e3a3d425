package dev.sluice.cli.rollout;

import dev.sluice.cli.command.CommandException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects all reasons against a change, so that nobody forces one without having seen the others.
 * A remedy names the narrowest way out, and {@code --force} only where there is no other.
 */
final class Objections {
  private final boolean force;
  private final Set<String> refusals = new LinkedHashSet<>();
  private final Set<String> overridden = new LinkedHashSet<>();

  Objections(boolean force) {
    this.force = force;
  }

  /** The reasons, each followed by its remedy; empty: the change may begin. */
  List<String> refusals() {
    return List.copyOf(refusals);
  }

  /** Ends the trial with these reasons, unless {@code --force} overrides them. */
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
      // Several directors may share a remedy, which then follows the last of them.
      remedy.lines().forEach(refusals::remove);
      refuseIfAny(List.of(remedy));
    }
  }

  void refuseIfAny(List<String> reasons) {
    reasons.stream().flatMap(String::lines).forEach(refusals::add);
  }
}
