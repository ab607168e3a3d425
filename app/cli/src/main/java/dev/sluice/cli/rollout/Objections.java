package dev.sluice.cli.rollout;

import dev.sluice.cli.command.CommandException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Ends a change for its reasons, or notes those that {@code --force} overrides. */
final class Objections {
  private final boolean force;
  private final Set<String> overridden = new LinkedHashSet<>();

  Objections(boolean force) {
    this.force = force;
  }

  boolean isForced() {
    return force;
  }

  List<String> overridden() {
    return List.copyOf(overridden);
  }

  void refuseUnlessForced(List<String> reasons, String remedy) {
    if (force) {
      overridden.addAll(reasons);
    } else if (!reasons.isEmpty()) {
      refuseIfAny(Stream.concat(reasons.stream(), Stream.of(remedy)).toList());
    }
  }

  void refuseIfAny(List<String> reasons) {
    if (!reasons.isEmpty()) {
      throw CommandException.failed(String.join("\n", reasons));
    }
  }
}
