package dev.sluice.sim.preview;

import dev.sluice.sim.scenario.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A fault as a user of {@code sluice simulate} specifies it, with an option such as {@code --kill}
 * and the names of directors, servers or whole sites. {@link #parts} expands it into the
 * simulator's faults of single hosts.
 *
 * @param who the names as the user typed them
 * @param sides the names of the affected hosts; only a partition has more than one side
 * @param until the time at which the fault ends, or {@link SimulationTime#NEVER} if it is permanent
 */
public record CommandLineFault(
    Kind kind, String who, List<Set<String>> sides, long from, long until) {
  /**
   * The kind of fault, with its command-line option and the log messages for its beginning and its
   * end.
   */
  public enum Kind {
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

    public String option() {
      return option;
    }

    /** Returns whether the option {@code --start} ends this kind of fault. */
    public boolean endsByStart() {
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

  public boolean affects(String host) {
    return sides.getFirst().contains(host);
  }

  /** Expands this fault into the simulator's faults for each affected director and server. */
  List<Fault> parts(BgpTopology fabric) {
    List<Fault> parts = new ArrayList<>();
    List<String> directors = fabric.directorNames();
    List<String> servers = List.copyOf(fabric.servers().values());
    for (int d = 0; d < directors.size(); d++) {
      String name = directors.get(d);
      if (affects(name) && kind != Kind.PARTITION) {
        parts.add(new Fault(ofDirector(), d, kind == Kind.DRAIN ? Fault.FORCED : 0, from, until));
      }
      addEach(parts, Fault.Kind.ONE_WAY, d, directors, other -> separates(name, other));
      addEach(parts, Fault.Kind.BLIND, d, servers, server -> separates(name, server));
    }
    if (kind == Kind.KILL) {
      addEach(parts, Fault.Kind.SERVER_DIES, 0, servers, this::affects);
    }
    return parts;
  }

  private void addEach(
      List<Fault> parts,
      Fault.Kind what,
      int director,
      List<String> names,
      Predicate<String> which) {
    for (int i = 0; i < names.size(); i++) {
      if (which.test(names.get(i))) {
        parts.add(new Fault(what, director, i, from, until));
      }
    }
  }

  private Fault.Kind ofDirector() {
    return switch (kind) {
      case KILL -> Fault.Kind.POWER_CUT;
      case STOP -> Fault.Kind.STOP;
      case CRASH -> Fault.Kind.KILL;
      case FREEZE -> Fault.Kind.FREEZE;
      case CUT -> Fault.Kind.UPLINK;
      case DRAIN -> isOfSite() ? Fault.Kind.DRAIN_SITE : Fault.Kind.DRAIN;
      case PARTITION -> throw new IllegalStateException("a partition lies between machines");
    };
  }

  private boolean isOfSite() {
    return !affects(who);
  }

  private boolean separates(String one, String other) {
    return switch (kind) {
      // A site's routers also connect it to the other sites.
      case CUT -> isOfSite() && affects(one) != affects(other);
      case PARTITION -> onDifferentSides(one, other);
      case KILL, STOP, CRASH, FREEZE, DRAIN -> false;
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
