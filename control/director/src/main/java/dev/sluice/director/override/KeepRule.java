package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ServerUse.ServerId;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code --keep} when changes meet that were made without knowledge of each other. If
 * together they leave a service with fewer servers than one of them promised, the later one is set
 * aside. That is a shared change itself, so directors agree even if their checks do not. Pure.
 *
 * @param services those that would run with a set of changes
 * @param pools the pools as they are before the merge
 */
public record KeepRule(
    String site,
    Function<ChangeSet, Map<VirtualServer.Key, VirtualServer>> services,
    Function<VirtualServer.Key, @Nullable ServicePool> pools) {

  private record Race(SharedChange ours, SharedChange theirs) {
    int keep() {
      return Math.max(ours.terms().keep(), theirs.terms().keep());
    }
  }

  /** The merge of our changes and a peer's, with those set aside that break a promise. */
  public ChangeSet enforce(ChangeSet ours, ChangeSet theirs, ChangeSet merged) {
    List<Race> races = races(ours, theirs, merged);
    ChangeSet next = merged;
    for (SharedChange loser = loser(races, next); loser != null; loser = loser(races, next)) {
      next = next.merged(wholeOrder(loser, next).map(SharedChange::setAside).toList());
    }
    return next;
  }

  /**
   * The undrains whose servers have to pass a check before a promise that has just arrived holds
   * here.
   */
  public List<SharedChange> reliedOn(ChangeSet ours, ChangeSet merged) {
    List<SharedChange> promises =
        merged.all().stream()
            .filter(c ->
                c.terms().keep() > 0 && mayTakeOut(c) && !c.equals(ours.byItem().get(c.item())))
            .toList();
    if (promises.isEmpty()) {
      return List.of();
    }
    Map<VirtualServer.Key, VirtualServer> running = services.apply(merged);
    var scope = new ChangeScope(true, site, merged);
    Set<ServerId> awaited = new HashSet<>();
    for (SharedChange promise : promises) {
      for (VirtualServer.Key key : reducedBy(promise, scope, running)) {
        unproven(Objects.requireNonNull(running.get(key)), promise.terms().keep())
            .forEach(server -> awaited.add(new ServerId(key, server)));
      }
    }
    return awaited.isEmpty()
        ? List.of()
        : merged.all().stream()
            .filter(c -> c.item().aspect() == Aspect.ADMIN && c.value() == null)
            .filter(c -> scope.serversOf(c, running).stream().anyMatch(awaited::contains))
            .toList();
  }

  /** The servers of a service that have yet to pass a check; none if enough others serve. */
  private Set<RealKey> unproven(VirtualServer service, int keep) {
    ServicePool pool = pools.apply(service.key());
    if (pool == null) {
      return Set.of();
    }
    Set<RealKey> left = inService(service);
    long serving =
        pool.status().reals().stream()
            .filter(real -> real.alive() && real.effectiveWeight() > 0 && left.contains(real.key()))
            .count();
    left.retainAll(serving < keep ? pool.kept().keySet() : Set.of());
    return left;
  }

  private List<Race> races(ChangeSet ours, ChangeSet theirs, ChangeSet merged) {
    if (merged.all().stream().noneMatch(change -> change.terms().keep() > 0)) {
      return List.of();
    }
    List<SharedChange> own = new ArrayList<>();
    List<SharedChange> arrived = new ArrayList<>();
    merged.all().stream()
        .filter(change -> change.item().appliesAt(site) && mayTakeOut(change))
        .filter(change -> !isOutEitherWay(change.item(), ours, theirs))
        .forEach(change ->
            (change.equals(ours.byItem().get(change.item())) ? own : arrived).add(change));
    List<Race> races = new ArrayList<>();
    for (SharedChange one : own) {
      SharedChange there = theirs.decisive(one.item());
      boolean unknownThere = there == null || one.beats(there);
      for (SharedChange other : arrived) {
        var race = new Race(one, other);
        // A change without --keep may be a released version's, whose vector omits other items.
        if (race.keep() > 0
            && (unknownThere || (one.beats(other) ? one : other).terms().keep() > 0)
            && one.version().conflictsWith(other.version())
            && !one.item().real().equals(other.item().real())) {
          races.add(race);
        }
      }
    }
    return races;
  }

  /** Setting such a change aside would also end the one that it replaces. */
  private static boolean isOutEitherWay(Item item, ChangeSet ours, ChangeSet theirs) {
    SharedChange here = ours.decisive(item);
    SharedChange there = theirs.decisive(item);
    return here != null
        && there != null
        && !here.equals(there)
        && mayTakeOut(here)
        && mayTakeOut(there);
  }

  private static boolean mayTakeOut(SharedChange change) {
    return switch (change.item().aspect()) {
      case ADMIN -> change.value() != null;
      case BLOCK -> false;
      case WEIGHT -> "0".equals(change.value());
      case PRESENCE ->
          !change.item().real().isEmpty()
              && (change.value() == null || change.value().equals(OverrideValues.REMOVED));
    };
  }

  /** The latest change that has a part in a broken promise; null: all promises hold. */
  private @Nullable SharedChange loser(List<Race> races, ChangeSet set) {
    if (races.isEmpty()) {
      return null;
    }
    Map<VirtualServer.Key, VirtualServer> running = services.apply(set);
    var scope = new ChangeScope(true, site, set);
    Map<SharedChange, Set<VirtualServer.Key>> found = new HashMap<>();
    Function<SharedChange, Set<VirtualServer.Key>> reduced =
        change -> found.computeIfAbsent(change, _ -> reducedBy(change, scope, running));
    return races.stream()
        .filter(race ->
            reduced.apply(race.ours).stream()
                .filter(reduced.apply(race.theirs)::contains)
                .anyMatch(key -> hasFewer(Objects.requireNonNull(running.get(key)), race.keep())))
        .flatMap(race -> Stream.of(race.ours, race.theirs))
        .filter(change -> change.value() != null) // the removal of an added server cannot be undone
        .max(Comparator.comparing(SharedChange::version).thenComparing(c -> c.item().subject()))
        .orElse(null);
  }

  /** The services out of which a change takes a server. */
  private static Set<VirtualServer.Key> reducedBy(
      SharedChange change, ChangeScope scope, Map<VirtualServer.Key, VirtualServer> running) {
    Item item = change.item();
    boolean removes = item.aspect() == Aspect.PRESENCE;
    return scope.decidedBy(change, running).stream()
        .filter(service ->
            item.real().isEmpty()
                || removes != ServerAddresses.has(service, ServiceNames.endpoint(item.real(), 0)))
        .map(VirtualServer::key)
        .collect(Collectors.toSet());
  }

  private boolean hasFewer(VirtualServer service, int keep) {
    ServicePool pool = pools.apply(service.key());
    Set<RealKey> left = inService(service);
    if (pool != null) {
      Set<RealKey> before = inService(pool.config());
      List<RealKey> failing =
          pool.status().reals().stream()
              .filter(real -> !real.alive() || real.state() == RealState.GOING_DOWN)
              .map(PoolStatus.Real::key)
              .filter(before::contains)
              .toList();
      // A director that was cut off finds all servers down, and must not undo a drain for that.
      if (before.size() - failing.size() >= keep) {
        failing.forEach(left::remove);
      }
    }
    return left.size() < keep;
  }

  private static Set<RealKey> inService(VirtualServer service) {
    return service.realServers().stream()
        .filter(server -> server.admin() == null && server.weight() > 0)
        .map(server -> new RealKey(server.address(), server.port()))
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** An order for an address has a change for each port. */
  private static Stream<SharedChange> wholeOrder(SharedChange part, ChangeSet set) {
    String covers = part.terms().covers();
    return covers.isEmpty()
        ? Stream.of(part)
        : set.all().stream()
            .filter(c ->
                c.value() != null
                    && c.terms().covers().equals(covers)
                    && c.version().origin() == part.version().origin());
  }
}
