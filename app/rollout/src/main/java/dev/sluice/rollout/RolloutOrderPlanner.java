package dev.sluice.rollout;

import dev.sluice.api.rollout.Links;
import dev.sluice.rollout.VrrpElectionModel.Outcome;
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
 * Chooses the order in which the directors of a rollout activate the new files. Each activation is
 * a <em>trial</em>: the files run, but are reverted unless all directors pass.
 *
 * <p>After each activation, every backup must still get its master's adverts, and every VIP must be
 * either where it was or where the finished change puts it. A site is completed before the next
 * site begins. The class searches depth first, starting from the default order of {@link
 * RolloutSafetyRules}, and predicts each step with {@link VrrpElectionModel}. If no order is safe,
 * it refuses the change. It does no I/O.
 */
final class RolloutOrderPlanner {
  /**
   * The number of dead ends after which the search gives up, which bounds its time in a large
   * cluster.
   */
  private static final int MAX_DEAD_ENDS = 20_000;

  private final List<RolloutParticipant> defaultOrder;
  private final DirectorSiteMap sites;
  private final List<VrrpElectionModel> elections;

  /** The directors that run the new files, and the outcome of each election. */
  private record Stage(Set<String> changed, List<Outcome> outcomes) {}

  /** An unacceptable election outcome, and the director whose trial causes it. */
  private record Fault(VrrpElectionModel election, Outcome outcome, RolloutParticipant on) {}

  private RolloutOrderPlanner(
      List<RolloutParticipant> all, List<RolloutParticipant> defaultOrder, DirectorSiteMap sites) {
    this.defaultOrder = defaultOrder;
    this.sites = sites;
    this.elections = VrrpElectionModel.of(all, sites);
  }

  /**
   * Returns the safe order that is closest to the default order.
   *
   * @param mayMove whether a needless move of a VIP is only reported instead of refused, as in a
   *     rollback
   */
  static List<RolloutParticipant> choose(
      List<RolloutParticipant> all,
      List<RolloutParticipant> defaultOrder,
      DirectorSiteMap sites,
      boolean mayMove,
      RolloutBlockers blockers,
      Consumer<String> notes) {
    return new RolloutOrderPlanner(all, defaultOrder, sites).choose(mayMove, blockers, notes);
  }

  private List<RolloutParticipant> choose(
      boolean mayMove, RolloutBlockers blockers, Consumer<String> notes) {
    Optional<List<RolloutParticipant>> safe = search(Outcome::isSafe);
    if (safe.isPresent()) {
      firstFault(defaultOrder, Outcome::isSafe)
          .map(fault ->
              "the trials run in the order "
                  + names(safe.get())
                  + ", because otherwise "
                  + describe(fault))
          .ifPresent(notes);
      return safe.get();
    }
    List<RolloutParticipant> order = search(Outcome::hasOneMaster).orElse(defaultOrder);
    firstFault(order, Outcome::hasOneMaster)
        .ifPresentOrElse(
            fault -> refuseTwoMasters(fault, blockers),
            () ->
                firstFault(order, Outcome::isSafe)
                    .ifPresent(fault -> {
                      if (mayMove) {
                        notes.accept(describe(fault));
                      } else {
                        blockers.refuseUnlessForced(
                            List.of(
                                describe(fault) + ", and no other order avoids a needless move"),
                            remedyForMove(fault));
                      }
                    }));
    return order;
  }

  private void refuseTwoMasters(Fault fault, RolloutBlockers blockers) {
    if (fault.election.endsWithTwoMasters()) {
      blockers.refuseUnlessForced(
          List.of(describe(fault)), "list every other director under unicast_peer, or remove it");
    } else {
      blockers.refuseIfAny(
          List.of(describe(fault) + ", and no other order avoids two masters"),
          "change one director at a time, while it is a backup; with check_unicast_src, first add"
              + " its new address under unicast_peer");
    }
  }

  private static String remedyForMove(Fault fault) {
    Links links = fault.on.preview().links();
    boolean restarts = links.after().stream().anyMatch(r -> r.role() == Links.Role.NEW);
    return restarts
        ? "a master cannot keep its VIPs at a new address: first run 'sluice drain director' on "
            + fault.on.name()
            + ", and change one director at a time"
        : "first bring all VIPs to one director with 'sluice drain director' on the others, and"
            + " undrain them afterwards; or, unless the instances track a program, add 'nopreempt'"
            + " to them in a change before this one, and remove it afterwards";
  }

  private static String describe(Fault fault) {
    Outcome outcome = fault.outcome;
    return "the trial on "
        + fault.on.name()
        + (outcome.unaddressed() == null
            ? " would move " + fault.election.name() + " to " + outcome.detour()
            : " would leave "
                + outcome.unaddressed()
                + " without the adverts of "
                + fault.election.name()
                + ", as a second master");
  }

  private static String names(List<RolloutParticipant> of) {
    return of.stream().map(RolloutParticipant::name).collect(Collectors.joining(", "));
  }

  private Optional<Fault> firstFault(
      List<RolloutParticipant> order, Predicate<Outcome> acceptable) {
    Stage stage = start();
    for (RolloutParticipant director : order) {
      stage = next(stage, director);
      for (int i = 0; i < elections.size(); i++) {
        if (!acceptable.test(stage.outcomes.get(i))) {
          return Optional.of(new Fault(elections.get(i), stage.outcomes.get(i), director));
        }
      }
    }
    return Optional.empty();
  }

  private Optional<List<RolloutParticipant>> search(Predicate<Outcome> acceptable) {
    List<RolloutParticipant> order = new ArrayList<>();
    return extend(order, start(), acceptable, new HashSet<>())
        ? Optional.of(order)
        : Optional.empty();
  }

  /**
   * Completes {@code order} by a depth-first search. Returns false, and leaves the list unchanged,
   * if that is impossible.
   */
  private boolean extend(
      List<RolloutParticipant> order,
      Stage stage,
      Predicate<Outcome> acceptable,
      Set<Stage> deadEnds) {
    if (!stage.outcomes.stream().allMatch(acceptable)
        || deadEnds.contains(stage)
        || deadEnds.size() > MAX_DEAD_ENDS) {
      return false;
    }
    List<RolloutParticipant> open =
        defaultOrder.stream().filter(p -> !stage.changed.contains(p.name())).toList();
    List<RolloutParticipant> restOfSite =
        order.isEmpty() ? List.of() : sites.inSameSite(order.getLast().member(), open);
    for (RolloutParticipant director : restOfSite.isEmpty() ? open : restOfSite) {
      order.add(director);
      if (extend(order, next(stage, director), acceptable, deadEnds)) {
        return true;
      }
      order.removeLast();
    }
    deadEnds.add(stage);
    return order.size() == defaultOrder.size();
  }

  private Stage start() {
    return new Stage(Set.of(), elections.stream().map(VrrpElectionModel::start).toList());
  }

  private Stage next(Stage stage, RolloutParticipant director) {
    Set<String> changed =
        Stream.concat(stage.changed.stream(), Stream.of(director.name()))
            .collect(Collectors.toSet());
    return new Stage(
        changed,
        IntStream.range(0, elections.size())
            .mapToObj(i -> elections.get(i).next(stage.outcomes.get(i), director.name(), changed))
            .toList());
  }
}
