package dev.sluice.cli.simulate.fabric;

import java.util.List;
import java.util.Set;

/**
 * Something that is the case for a while.
 *
 * @param who as it was typed
 * @param sides the machines that it concerns; only a partition has several sides
 * @param until {@link Agenda#NEVER}: for good
 */
record Fault(Kind kind, String who, List<Set<String>> sides, long from, long until) {
  /** What happens. */
  enum Kind {
    KILL("--kill", "%s loses power", "%s has power"),
    STOP("--stop", "the daemon of %s is stopped", "the daemon of %s starts"),
    CRASH("--crash", "the daemon of %s crashes", "the daemon of %s starts"),
    FREEZE("--freeze", "the daemon of %s freezes", "the daemon of %s resumes"),
    CUT("--cut", "%s is cut off from the routers", "%s reaches the routers again"),
    PARTITION("--partition", "%s do not reach each other", "%s reach each other again"),
    DRAIN("--drain", "%s is drained", "%s is no longer drained");

    private final String option;
    private final String begins;
    private final String ends;

    Kind(String option, String begins, String ends) {
      this.option = option;
      this.begins = begins;
      this.ends = ends;
    }

    String option() {
      return option;
    }

    /** Whether {@code --start} ends it. */
    boolean endsByStart() {
      return this == KILL || this == STOP || this == CRASH;
    }
  }

  String beginning() {
    return kind.begins.replace("%s", named());
  }

  String end() {
    return kind.ends.replace("%s", named());
  }

  private String named() {
    return who.replace(who.contains("/") ? "/" : ",", " and ");
  }

  boolean hits(String machine) {
    return sides.getFirst().contains(machine);
  }

  /** Whether packets between two machines are lost by it. */
  boolean parts(String one, String other) {
    return switch (kind) {
      case KILL -> hits(one) || hits(other);
      // A site's routers are also its way to the other sites.
      case CUT -> !hits(who) && hits(one) != hits(other);
      case PARTITION -> onDifferentSides(one, other);
      case STOP, CRASH, FREEZE, DRAIN -> false;
    };
  }

  private boolean onDifferentSides(String one, String other) {
    for (int i = 0; i < sides.size(); i++) {
      for (int k = 0; k < sides.size(); k++) {
        if (i != k && sides.get(i).contains(one) && sides.get(k).contains(other)) {
          return true;
        }
      }
    }
    return false;
  }
}
