package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Links;
import dev.sluice.cli.rollout.Election.Turn;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Chooses the order of the trials. After each one, every backup must get its master's adverts, and
 * every VIP must be where it was or where the finished change puts it. A site is completed before
 * the next one begins.
 */
final class TrialOrder {
  /** Ends a hopeless search among many directors. */
  private static final int MOST_DEAD_ENDS = 20_000;

  private final List<Participant> usual;
  private final SiteMap sites;
  private final List<Election> elections;

  /** The directors that run the new files, and the outcome of each election. */
  private record Stage(Set<String> changed, List<Turn> turns) {}

  /** A turn that must not happen, and on whose trial. */
  private record Fault(Election election, Turn turn, Participant on) {}

  private TrialOrder(List<Participant> all, List<Participant> usual, SiteMap sites) {
    this.usual = usual;
    this.sites = sites;
    this.elections = Election.of(all, sites);
  }

  /**
   * The safe order that is nearest to the usual one.
   *
   * @param mayMove whether a needless move only has to be mentioned, as in a rollback
   */
  static List<Participant> choose(
      List<Participant> all,
      List<Participant> usual,
      SiteMap sites,
      boolean mayMove,
      Objections objections,
      Consumer<String> notes) {
    String older =
        all.stream()
            .filter(p -> p.preview().links() == null)
            .map(Participant::name)
            .collect(Collectors.joining(", "));
    if (older.isEmpty()) {
      return new TrialOrder(all, usual, sites).choose(mayMove, objections, notes);
    }
    if (!usual.isEmpty()) {
      notes.accept("not verified: that VIPs and sync stay as they are; upgrade " + older);
    }
    return usual;
  }

  private List<Participant> choose(boolean mayMove, Objections objections, Consumer<String> notes) {
    Optional<List<Participant>> safe = search(Turn::isSafe);
    if (safe.isPresent()) {
      fault(usual, Turn::isSafe)
          .map(fault ->
              "the trials run in the order "
                  + names(safe.get())
                  + ", because otherwise "
                  + words(fault))
          .ifPresent(notes);
      return safe.get();
    }
    List<Participant> order = search(Turn::hasOneMaster).orElse(usual);
    fault(order, Turn::hasOneMaster)
        .ifPresentOrElse(
            fault -> refuseTwoMasters(fault, objections),
            () ->
                fault(order, Turn::isSafe)
                    .ifPresent(fault -> {
                      if (mayMove) {
                        notes.accept(words(fault));
                      } else {
                        objections.refuseUnlessForced(
                            List.of(words(fault) + ", and no other order avoids a needless move"),
                            wayToStay(fault));
                      }
                    }));
    return order;
  }

  private void refuseTwoMasters(Fault fault, Objections objections) {
    if (fault.election.endsWithTwoMasters()) {
      objections.refuseUnlessForced(
          List.of(words(fault)), "list every other director under unicast_peer, or remove it");
    } else {
      objections.refuseIfAny(
          List.of(words(fault) + ", and no other order avoids two masters"),
          "change one director at a time, while it is a backup; with check_unicast_src, first add"
              + " its new address under unicast_peer");
    }
  }

  private static String wayToStay(Fault fault) {
    Links links = fault.on.preview().links();
    boolean restarts =
        links != null && links.after().stream().anyMatch(r -> r.role() == Links.Role.NEW);
    return restarts
        ? "a master cannot keep its VIPs at a new address: first run 'sluice drain director' on "
            + fault.on.name()
            + ", and change one director at a time"
        : "unless the instances track a program, add 'nopreempt' to them in a change before this"
            + " one, and remove it afterwards; otherwise accept the move with "
            + Preflight.FORCE;
  }

  private static String words(Fault fault) {
    Turn turn = fault.turn;
    return "the trial on "
        + fault.on.name()
        + (turn.unaddressed() == null
            ? " would move " + fault.election.name() + " to " + turn.detour()
            : " would leave "
                + turn.unaddressed()
                + " without the adverts of "
                + fault.election.name()
                + ", as a second master");
  }

  private static String names(List<Participant> of) {
    return of.stream().map(Participant::name).collect(Collectors.joining(", "));
  }

  private Optional<Fault> fault(List<Participant> order, Predicate<Turn> good) {
    Stage stage = start();
    for (Participant director : order) {
      stage = next(stage, director);
      for (int i = 0; i < elections.size(); i++) {
        if (!good.test(stage.turns.get(i))) {
          return Optional.of(new Fault(elections.get(i), stage.turns.get(i), director));
        }
      }
    }
    return Optional.empty();
  }

  private Optional<List<Participant>> search(Predicate<Turn> good) {
    List<Participant> order = new ArrayList<>();
    return extend(order, start(), good, new HashSet<>()) ? Optional.of(order) : Optional.empty();
  }

  /** Completes an order, depth first; false: it cannot be done, and the order is as it was. */
  private boolean extend(
      List<Participant> order, Stage stage, Predicate<Turn> good, Set<Stage> deadEnds) {
    if (!stage.turns.stream().allMatch(good)
        || deadEnds.contains(stage)
        || deadEnds.size() > MOST_DEAD_ENDS) {
      return false;
    }
    List<Participant> open = usual.stream().filter(p -> !stage.changed.contains(p.name())).toList();
    List<Participant> begun =
        order.isEmpty() ? List.of() : sites.beside(order.getLast().member(), open);
    for (Participant director : begun.isEmpty() ? open : begun) {
      order.add(director);
      if (extend(order, next(stage, director), good, deadEnds)) {
        return true;
      }
      order.removeLast();
    }
    deadEnds.add(stage);
    return order.size() == usual.size();
  }

  private Stage start() {
    return new Stage(Set.of(), elections.stream().map(Election::start).toList());
  }

  private Stage next(Stage stage, Participant director) {
    Set<String> changed =
        Stream.concat(stage.changed.stream(), Stream.of(director.name()))
            .collect(Collectors.toSet());
    return new Stage(
        changed,
        IntStream.range(0, elections.size())
            .mapToObj(i -> elections.get(i).next(stage.turns.get(i), director.name(), changed))
            .toList());
  }
}
