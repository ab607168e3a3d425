package dev.sluice.rollout;

import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Links.Router;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Predicts the VRRP election of one virtual router in one site during a rollout, while some
 * directors run the new files and the others still run the old ones.
 *
 * <p>{@link RolloutOrderPlanner} calls {@link #next} for one director after the other. It uses the
 * outcomes to find an order in which there are never two masters, and the VIPs never move
 * needlessly. The model uses the priorities, preemption settings and unicast peers that the
 * directors have reported, and does no I/O.
 */
final class VrrpElectionModel {
  private final List<RolloutParticipant> all;
  private final DirectorSiteMap sites;
  private final String site;
  private final Router identity;

  /** The name of the master before the change, or null if there is not exactly one. */
  private final @Nullable String initialMaster;

  /** The name of the master after the whole change, or null if there is none. */
  private final @Nullable String finalMaster;

  /**
   * Whether there already are two masters, or peer lists that do not match, as behind NAT. Missing
   * adverts are then not reported, because the change may be the fix, or may work just as well.
   */
  private final boolean alreadyInconsistent;

  private record Candidate(String director, Router router) {}

  /**
   * The result of the election after one more director has activated the new files.
   *
   * @param master the name of the master, or null if there is none
   * @param detour the director to which the VIPs move needlessly, or null
   * @param unaddressed a director that gets no adverts from the master and so becomes a second
   *     master, or null
   */
  record Outcome(@Nullable String master, @Nullable String detour, @Nullable String unaddressed) {
    boolean hasOneMaster() {
      return unaddressed == null;
    }

    boolean isSafe() {
      return hasOneMaster() && detour == null;
    }
  }

  private VrrpElectionModel(
      List<RolloutParticipant> all, DirectorSiteMap sites, String site, Router identity) {
    this.all = all;
    this.sites = sites;
    this.site = site;
    this.identity = identity;
    List<Candidate> currentCandidates = candidates(Set.of());
    List<Candidate> masters =
        currentCandidates.stream().filter(c -> c.router.role() == Links.Role.MASTER).toList();
    initialMaster = masters.size() == 1 ? masters.getFirst().director : null;
    alreadyInconsistent =
        masters.size() > 1
            || (initialMaster != null
                && unaddressed(masters.getFirst(), currentCandidates) != null);
    List<Candidate> finalCandidates =
        candidates(Set.copyOf(all.stream().map(RolloutParticipant::name).toList()));
    finalMaster =
        name(
            afterPreemption(
                named(initialMaster, finalCandidates).or(() -> best(finalCandidates.stream())),
                finalCandidates));
  }

  /**
   * Returns a model for each site and virtual router. All directors must have reported their {@link
   * Links}.
   */
  static List<VrrpElectionModel> of(List<RolloutParticipant> all, DirectorSiteMap sites) {
    return all.stream()
        .flatMap(p -> Stream.of(sites.formerSiteOf(p), sites.siteOf(p)))
        .distinct()
        .flatMap(site -> of(all, sites, site))
        .toList();
  }

  private static Stream<VrrpElectionModel> of(
      List<RolloutParticipant> all, DirectorSiteMap sites, String site) {
    List<Router> distinct = new ArrayList<>();
    Stream.concat(
            all.stream().flatMap(p -> routers(p, false, sites, site)),
            all.stream().flatMap(p -> routers(p, true, sites, site)))
        .forEachOrdered(router -> {
          if (distinct.stream().noneMatch(router::isSame)) {
            distinct.add(router);
          }
        });
    return distinct.stream().map(router -> new VrrpElectionModel(all, sites, site, router));
  }

  /**
   * Returns the VRRP instances that a director has in a site: with the new files if {@code changed}
   * is true, and otherwise with the old files.
   */
  private static Stream<Router> routers(
      RolloutParticipant of, boolean changed, DirectorSiteMap sites, String site) {
    if (!site.equals(changed ? sites.siteOf(of) : sites.formerSiteOf(of))) {
      return Stream.empty();
    }
    return (changed ? links(of).after() : links(of).before()).stream();
  }

  String name() {
    return "vrrp_instance " + identity.name();
  }

  Outcome start() {
    return new Outcome(initialMaster, null, null);
  }

  /**
   * Predicts the outcome after {@code director} has activated the new files. {@code changed} names
   * all directors that run the new files, including that director.
   */
  Outcome next(Outcome before, String director, Set<String> changed) {
    List<Candidate> running = candidates(changed);
    Optional<Candidate> currentMaster = named(before.master, running);
    Optional<Candidate> successor = currentMaster;
    if (currentMaster.isEmpty()
        || (director.equals(before.master)
            && currentMaster.get().router.role() == Links.Role.NEW)) {
      // A restarted instance does not win, because the other directors' timers have been running
      // longer.
      successor =
          best(running.stream().filter(c -> !c.director.equals(director)))
              .or(() -> named(director, running));
    }
    Optional<Candidate> master = afterPreemption(successor, running);
    String detour =
        Stream.concat(successor.stream(), master.stream())
            .map(Candidate::director)
            .filter(
                to -> initialMaster != null && !to.equals(before.master) && !to.equals(finalMaster))
            .findFirst()
            .orElse(null);
    // A director that preempts, but whose adverts the master does not receive, is a second master
    // too.
    String unaddressed =
        Stream.concat(successor.stream(), master.stream())
            .flatMap(
                one -> Stream.ofNullable(alreadyInconsistent ? null : unaddressed(one, running)))
            .findFirst()
            .orElse(null);
    return new Outcome(name(master), detour, unaddressed);
  }

  /**
   * Returns whether a director gets no adverts from the master even after all directors run the new
   * files.
   */
  boolean endsWithTwoMasters() {
    List<Candidate> finalCandidates =
        candidates(Set.copyOf(all.stream().map(RolloutParticipant::name).toList()));
    return named(finalMaster, finalCandidates)
        .map(master -> unaddressed(master, finalCandidates))
        .isPresent();
  }

  private List<Candidate> candidates(Set<String> changed) {
    return all.stream()
        .flatMap(p ->
            routers(p, changed.contains(p.name()), sites, site)
                .filter(identity::isSame)
                .limit(1)
                .map(r -> new Candidate(p.name(), r)))
        .toList();
  }

  private static Optional<Candidate> afterPreemption(
      Optional<Candidate> currentMaster, List<Candidate> running) {
    return currentMaster.map(master ->
        best(running.stream()
                .filter(c -> c.router.preempts() && c.router.priority() > master.router.priority()))
            .orElse(master));
  }

  private static @Nullable String unaddressed(Candidate master, List<Candidate> running) {
    return name(
        running.stream()
            .filter(c -> !c.equals(master) && !c.router.receives(master.router))
            .findFirst());
  }

  private static Optional<Candidate> best(Stream<Candidate> among) {
    return among.max(Comparator.comparingInt(c -> c.router.priority()));
  }

  private static Optional<Candidate> named(@Nullable String director, List<Candidate> among) {
    return among.stream().filter(c -> c.director.equals(director)).findFirst();
  }

  private static @Nullable String name(Optional<Candidate> of) {
    return of.map(Candidate::director).orElse(null);
  }

  private static Links links(RolloutParticipant of) {
    return of.preview().links();
  }
}
