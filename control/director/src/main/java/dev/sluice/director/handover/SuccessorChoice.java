package dev.sluice.director.handover;

import dev.sluice.director.cluster.Ability;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which director takes over when this one leaves: VRRP gives the addresses to the backup with the
 * highest priority, and nobody can choose another one. Pure.
 */
sealed interface SuccessorChoice {
  /**
   * It will be this one, and it is ready.
   *
   * @param possible it and all with the same priority, whose timers end together
   */
  record Successor(Peer peer, List<Peer> possible) implements SuccessorChoice {
    Successor(Peer peer) {
      this(peer, List.of(peer));
    }
  }

  /**
   * Nobody should leave now.
   *
   * @param reason in a sentence part, with the remedy
   * @param passes whether waiting may help
   */
  record Refusal(String reason, boolean passes) implements SuccessorChoice {}

  /**
   * Another director, as it stands.
   *
   * @param obstacle why it cannot or should not take over; null: it can
   * @param passes whether that may be over in a moment
   * @param priority in the election; 0: it does not take part; -1: not known
   */
  record Candidate(
      Peer peer, String name, @Nullable String obstacle, boolean passes, int priority) {
    private static Candidate of(Peer peer, List<Router> leaving) {
      DirectorSummary summary = peer.summary();
      String address = Addresses.text(peer.address());
      if (summary == null) {
        return new Candidate(peer, address, silence(peer), !peer.tried(), -1);
      }
      String name = summary.name() + " (" + address + ")";
      int priority = 255;
      for (Router router : leaving) {
        Router there = summary.routers().stream().filter(router::isSame).findFirst().orElse(null);
        String obstacle = there == null ? missing(router) : obstacle(there);
        if (there == null || obstacle != null) {
          return new Candidate(peer, name, obstacle, false, 0);
        }
        boolean barred = Ability.of(summary, there.addresses()).isBarred();
        priority = Math.min(priority, barred ? 1 : there.priority());
      }
      String shortfall = peer.giving().shortfall();
      String lack =
          shortfall == null
              ? "has not received all connections yet"
              : shortfall + "; 'sluice status' says what to do" + SiteMove.FORCE;
      boolean ready = peer.giving().stage() == Stage.IN_STEP;
      return new Candidate(peer, name, ready ? null : lack, !ready, priority);
    }

    private static String silence(Peer peer) {
      return switch (peer.taking().stage()) {
        case APART ->
            // The reason may begin with the same words, which are then not repeated.
            ("does not answer: " + peer.taking().reason()).replace(": it does not answer", "");
        case SNAPSHOT -> "has only just connected";
        case IN_STEP -> "does not report its VRRP state: upgrade its sluice, or use --force";
      };
    }

    private static String missing(Router router) {
      return "has no vrrp_instance with virtual_router_id "
          + router.id()
          + router.addresses().stream()
              .findFirst()
              .map(vip -> " and " + Addresses.text(vip))
              .orElse("");
    }

    private static @Nullable String obstacle(Router there) {
      return switch (there.state()) {
        case BACKUP -> null;
        case FAULT -> "is in FAULT: 'sluice status' there says why";
        case INIT -> "is starting or stopping";
        case MASTER -> "is MASTER, too: 'sluice status' says why";
      };
    }

    private boolean isMaster(List<Router> leaving) {
      DirectorSummary summary = peer.summary();
      return summary != null
          && summary.routers().stream()
              .filter(there -> there.state() == DirectorSummary.State.MASTER)
              .anyMatch(there -> leaving.stream().anyMatch(there::isSame));
    }

    private boolean isNamed(String wanted) {
      DirectorSummary summary = peer.summary();
      String host = summary == null ? "" : summary.name().toLowerCase(Locale.ROOT);
      String lower = wanted.toLowerCase(Locale.ROOT);
      return Addresses.text(peer.address()).equals(lower)
          || (!host.isEmpty() && (host.equals(lower) || host.startsWith(lower + ".")));
    }

    private String asRival() {
      return name + " might take over instead, as it " + obstacle;
    }

    private Refusal refusal() {
      return new Refusal(name + " " + obstacle, passes);
    }
  }

  /**
   * The choice.
   *
   * @param leaving our instances that leave together
   * @param to the director that is wanted; null: any
   */
  static SuccessorChoice of(List<Router> leaving, List<Peer> peers, @Nullable String to) {
    List<Candidate> all = peers.stream().map(peer -> Candidate.of(peer, leaving)).toList();
    if (all.isEmpty()) {
      return new Refusal(
          "no other director is known here; add it to connection_sync, or use --force to"
              + " leave the addresses to any router that responds",
          false);
    }
    // It may have yielded a moment ago, and would then take over before the one that is chosen.
    for (Candidate candidate : all) {
      if (all.size() > 1 && candidate.isMaster(leaving)) {
        return new Refusal(candidate.name() + " " + candidate.obstacle(), true);
      }
    }
    return to == null ? best(all) : named(all, to);
  }

  /** The choice for an order, which can wait until no untested director may win the election. */
  static SuccessorChoice forOrder(
      List<Router> leaving, List<Peer> peers, @Nullable String to, boolean force) {
    SuccessorChoice choice = of(leaving, peers, to);
    if (force || choice instanceof Refusal) {
      return choice;
    }
    for (Peer peer : peers) {
      if (isInTransition(peer, leaving)) {
        return new Refusal(Candidate.of(peer, leaving).asRival() + SiteMove.FORCE, true);
      }
    }
    return choice;
  }

  /** Whether a peer is connected but has not reported yet, or its VRRP is starting or stopping. */
  private static boolean isInTransition(Peer peer, List<Router> leaving) {
    DirectorSummary summary = peer.summary();
    Stage taking = peer.taking().stage();
    return summary == null
        ? taking == Stage.SNAPSHOT
            || (taking == Stage.APART && peer.giving().stage() != Stage.APART)
        : summary.routers().stream()
            .filter(there -> there.state() == DirectorSummary.State.INIT)
            .anyMatch(there -> leaving.stream().anyMatch(there::isSame));
  }

  private static SuccessorChoice best(List<Candidate> all) {
    Optional<Candidate> next =
        all.stream()
            .filter(c -> c.priority() > 0)
            .max(Comparator.comparingInt(Candidate::priority));
    if (next.isEmpty()) {
      return new Refusal(
          all.stream().map(c -> c.name() + " " + c.obstacle()).collect(Collectors.joining("; ")),
          all.stream().anyMatch(Candidate::passes));
    }
    Candidate winner = next.get();
    List<Candidate> possible = all.stream().filter(c -> c.priority() == winner.priority()).toList();
    for (Candidate candidate : possible) {
      if (candidate.obstacle() != null) {
        return candidate.refusal();
      }
    }
    return new Successor(winner.peer(), possible.stream().map(Candidate::peer).toList());
  }

  private static SuccessorChoice named(List<Candidate> all, String to) {
    Candidate wanted = all.stream().filter(c -> c.isNamed(to)).findFirst().orElse(null);
    if (wanted == null) {
      return new Refusal(
          "connection_sync names no director "
              + to
              + "; it has "
              + all.stream().map(Candidate::name).collect(Collectors.joining(", ")),
          all.stream().anyMatch(Candidate::passes));
    }
    if (wanted.obstacle() != null) {
      return wanted.refusal();
    }
    List<Candidate> others = new ArrayList<>(all);
    others.remove(wanted);
    for (Candidate other : others) {
      if (other.priority() < 0) {
        return new Refusal(other.asRival(), other.passes());
      }
      if (other.priority() >= wanted.priority()) {
        return new Refusal(
            "not "
                + wanted.name()
                + " but "
                + other.name()
                + " might take over: VRRP elects by priority, which is "
                + wanted.priority()
                + " against "
                + other.priority()
                + "; give "
                + wanted.name()
                + " the highest one, or leave --to out",
            false);
      }
    }
    return new Successor(wanted.peer());
  }
}
