package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Links.Router;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Who is master of one virtual router of a site while only some directors run the new files. */
final class Election {
  private final List<Participant> all;
  private final SiteMap sites;
  private final String site;
  private final Router identity;

  /** The master now and after the change; null: none. */
  private final @Nullable String first;

  private final @Nullable String last;

  /** Two masters or unexplained peers, as behind NAT: the change may be the fix, or work too. */
  private final boolean unsound;

  private record Candidate(String director, Router router) {}

  /**
   * What follows when one more director runs the new files.
   *
   * @param master null: none
   * @param detour where the addresses go needlessly; null: nowhere
   * @param unaddressed who gets no adverts of the master; null: nobody
   */
  record Turn(@Nullable String master, @Nullable String detour, @Nullable String unaddressed) {
    boolean hasOneMaster() {
      return unaddressed == null;
    }

    boolean isSafe() {
      return hasOneMaster() && detour == null;
    }
  }

  private Election(List<Participant> all, SiteMap sites, String site, Router identity) {
    this.all = all;
    this.sites = sites;
    this.site = site;
    this.identity = identity;
    List<Candidate> now = candidates(Set.of());
    List<Candidate> masters =
        now.stream().filter(c -> c.router.role() == Links.Role.MASTER).toList();
    first = masters.size() == 1 ? masters.getFirst().director : null;
    unsound = masters.size() > 1 || (first != null && unaddressed(masters.getFirst(), now) != null);
    List<Candidate> then = candidates(Set.copyOf(all.stream().map(Participant::name).toList()));
    last = name(afterPreemption(named(first, then).or(() -> best(then.stream())), then));
  }

  /** One for each site and virtual router. All directors must have told their links. */
  static List<Election> of(List<Participant> all, SiteMap sites) {
    return all.stream()
        .flatMap(p -> Stream.of(sites.formerSiteOf(p), sites.siteOf(p)))
        .distinct()
        .flatMap(site -> of(all, sites, site))
        .toList();
  }

  private static Stream<Election> of(List<Participant> all, SiteMap sites, String site) {
    List<Router> distinct = new ArrayList<>();
    Stream.concat(
            all.stream().flatMap(p -> routers(p, false, sites, site)),
            all.stream().flatMap(p -> routers(p, true, sites, site)))
        .forEachOrdered(router -> {
          if (distinct.stream().noneMatch(router::isSame)) {
            distinct.add(router);
          }
        });
    return distinct.stream().map(router -> new Election(all, sites, site, router));
  }

  /** The instances that a director has in a site, with the new files or the old ones. */
  private static Stream<Router> routers(
      Participant of, boolean changed, SiteMap sites, String site) {
    if (!site.equals(changed ? sites.siteOf(of) : sites.formerSiteOf(of))) {
      return Stream.empty();
    }
    return (changed ? links(of).after() : links(of).before()).stream();
  }

  String name() {
    return "vrrp_instance " + identity.name();
  }

  Turn start() {
    return new Turn(first, null, null);
  }

  /** Activates the new files on {@code director}, the last one of {@code changed}. */
  Turn next(Turn before, String director, Set<String> changed) {
    List<Candidate> running = candidates(changed);
    Optional<Candidate> sitting = named(before.master, running);
    Optional<Candidate> heir = sitting;
    if (sitting.isEmpty()
        || (director.equals(before.master) && sitting.get().router.role() == Links.Role.NEW)) {
      // The others' timers have run for longer than that of an instance that starts anew.
      heir =
          best(running.stream().filter(c -> !c.director.equals(director)))
              .or(() -> named(director, running));
    }
    Optional<Candidate> master = afterPreemption(heir, running);
    String detour =
        Stream.concat(heir.stream(), master.stream())
            .map(Candidate::director)
            .filter(to -> first != null && !to.equals(before.master) && !to.equals(last))
            .findFirst()
            .orElse(null);
    // One that preempts unheard by the master is a second master, too.
    String unaddressed =
        Stream.concat(heir.stream(), master.stream())
            .flatMap(one -> Stream.ofNullable(unsound ? null : unaddressed(one, running)))
            .findFirst()
            .orElse(null);
    return new Turn(name(master), detour, unaddressed);
  }

  /** Whether the finished change itself leaves a director without adverts. */
  boolean endsWithTwoMasters() {
    List<Candidate> then = candidates(Set.copyOf(all.stream().map(Participant::name).toList()));
    return named(last, then).map(master -> unaddressed(master, then)).isPresent();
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
      Optional<Candidate> sitting, List<Candidate> running) {
    return sitting.map(master ->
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

  private static Links links(Participant of) {
    return Objects.requireNonNull(of.preview().links());
  }
}
