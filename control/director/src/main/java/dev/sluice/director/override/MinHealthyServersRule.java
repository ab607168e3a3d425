package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealServerHealthState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DrainedServerUsage.ServerId;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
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
 * Enforces {@code --keep N} across concurrent changes on different directors. That option promises
 * that a command leaves each service at least N healthy servers.
 *
 * <p>For example, two directors each drain one of two servers with {@code --keep 1}, before either
 * knows of the other's change. Each drain is valid alone, but together they leave no server. When
 * the changes are merged, this rule cancels the later one. The cancellation is itself a shared
 * change, so the directors agree even if their health checks do not.
 *
 * <p>The director applies the rule whenever it merges a peer's changes. It has no side effects.
 *
 * @param site the name of this director's site, or empty if it has none
 * @param services returns the services that would run under a set of changes
 * @param pools returns a service's pool, and thus its servers' health, as it is before the merge
 */
public record MinHealthyServersRule(
    String site,
    Function<SharedChangeSet, Map<VirtualServer.Key, VirtualServer>> services,
    Function<VirtualServer.Key, @Nullable ServicePool> pools) {

  /**
   * Two concurrent changes that take different servers out, at least one of them with {@code
   * --keep}. A change's {@code terms().keep()} is the N of that option, or 0 without it.
   */
  private record Race(SharedChange local, SharedChange remote) {
    int keep() {
      return Math.max(local.terms().keep(), remote.terms().keep());
    }
  }

  /**
   * Returns the merged set of local and remote changes, in which the changes that break a {@code
   * --keep} promise are canceled.
   */
  public SharedChangeSet enforce(
      SharedChangeSet local, SharedChangeSet remote, SharedChangeSet merged) {
    List<Race> races = findRaces(local, remote, merged);
    SharedChangeSet next = merged;
    for (SharedChange canceled = findChangeToCancel(races, next);
        canceled != null;
        canceled = findChangeToCancel(races, next)) {
      next =
          next.merged(
              changesOfSameCommand(canceled, next).map(SharedChange::toSetAsideTombstone).toList());
    }
    return next;
  }

  /**
   * Returns the undrains that must take effect before a newly arrived change with {@code --keep} is
   * applied. That change keeps its promise here only after the undrained servers have passed a
   * check.
   */
  public List<SharedChange> undrainsToAwait(SharedChangeSet local, SharedChangeSet merged) {
    List<SharedChange> promises =
        merged.all().stream()
            .filter(c ->
                c.terms().keep() > 0
                    && mayTakeServerOut(c)
                    && !c.equals(local.byItem().get(c.item())))
            .toList();
    if (promises.isEmpty()) {
      return List.of();
    }
    Map<VirtualServer.Key, VirtualServer> running = services.apply(merged);
    var scope = new ChangeSharingContext(true, site, merged);
    Set<ServerId> awaited = new HashSet<>();
    for (SharedChange promise : promises) {
      for (VirtualServer.Key key : servicesReducedBy(promise, scope, running)) {
        serversAwaitingCheck(Objects.requireNonNull(running.get(key)), promise.terms().keep())
            .forEach(server -> awaited.add(new ServerId(key, server)));
      }
    }
    return awaited.isEmpty()
        ? List.of()
        : merged.all().stream()
            .filter(c -> c.item().aspect().isDrain() && c.value() == null)
            .filter(c -> scope.serversOf(c, running).stream().anyMatch(awaited::contains))
            .toList();
  }

  /**
   * Returns the servers of a service that have yet to pass a check, or none if enough other servers
   * already get clients.
   */
  private Set<RealKey> serversAwaitingCheck(VirtualServer service, int keep) {
    ServicePool pool = pools.apply(service.key());
    if (pool == null) {
      return Set.of();
    }
    Set<RealKey> remaining = enabledServers(service);
    long serving =
        pool.status().reals().stream()
            .filter(real ->
                real.alive() && real.effectiveWeight() > 0 && remaining.contains(real.key()))
            .count();
    remaining.retainAll(serving < keep ? pool.retainedServers().keySet() : Set.of());
    return remaining;
  }

  private List<Race> findRaces(
      SharedChangeSet local, SharedChangeSet remote, SharedChangeSet merged) {
    if (merged.all().stream().noneMatch(change -> change.terms().keep() > 0)) {
      return List.of();
    }
    List<SharedChange> localChanges = new ArrayList<>();
    List<SharedChange> remoteChanges = new ArrayList<>();
    merged.all().stream()
        .filter(change -> change.item().appliesAt(site) && mayTakeServerOut(change))
        .filter(change -> !isTakenOutOnBothSides(change.item(), local, remote))
        .forEach(change ->
            (change.equals(local.byItem().get(change.item())) ? localChanges : remoteChanges)
                .add(change));
    List<Race> races = new ArrayList<>();
    for (SharedChange localChange : localChanges) {
      SharedChange peerChange = remote.effectiveChange(localChange.item());
      boolean unknownToPeer = peerChange == null || localChange.supersedes(peerChange);
      for (SharedChange remoteChange : remoteChanges) {
        var race = new Race(localChange, remoteChange);
        // Two changes are concurrent if neither version records that its author had seen the other.
        // But a change without --keep may have been stored by a release before 0.4.0, which records
        // only the
        // changes of the same server and property, and so only seems concurrent. Count a race only
        // if the peer does not know the local change, or if the later change has --keep.
        if (race.keep() > 0
            && (unknownToPeer
                || (localChange.supersedes(remoteChange) ? localChange : remoteChange)
                        .terms()
                        .keep()
                    > 0)
            && localChange.version().conflictsWith(remoteChange.version())
            && !localChange.item().real().equals(remoteChange.item().real())) {
          races.add(race);
        }
      }
    }
    return races;
  }

  /**
   * Returns whether both directors have taken the item's server out, by different changes. Such an
   * item is never canceled, because canceling the winning change would also undo the change that it
   * supersedes.
   */
  private static boolean isTakenOutOnBothSides(
      Item item, SharedChangeSet local, SharedChangeSet remote) {
    SharedChange localChange = local.effectiveChange(item);
    SharedChange remoteChange = remote.effectiveChange(item);
    return localChange != null
        && remoteChange != null
        && !localChange.equals(remoteChange)
        && mayTakeServerOut(localChange)
        && mayTakeServerOut(remoteChange);
  }

  /**
   * Returns whether a change is a drain, maintenance, a weight of 0 or a server's removal. A null
   * value ends an override, which for the presence of an added server removes that server.
   */
  private static boolean mayTakeServerOut(SharedChange change) {
    return switch (change.item().aspect()) {
      case ADMIN, COMPACT_DRAIN -> change.value() != null;
      case BLOCK -> false;
      case WEIGHT -> "0".equals(change.value());
      case PRESENCE ->
          !change.item().real().isEmpty()
              && (change.value() == null || change.value().equals(OverrideValueCodec.REMOVED));
    };
  }

  /**
   * Returns the latest change that contributes to a broken promise, or null if all promises are
   * kept.
   */
  private @Nullable SharedChange findChangeToCancel(List<Race> races, SharedChangeSet set) {
    if (races.isEmpty()) {
      return null;
    }
    Map<VirtualServer.Key, VirtualServer> running = services.apply(set);
    var scope = new ChangeSharingContext(true, site, set);
    Map<SharedChange, Set<VirtualServer.Key>> found = new HashMap<>();
    Function<SharedChange, Set<VirtualServer.Key>> reduced =
        change -> found.computeIfAbsent(change, _ -> servicesReducedBy(change, scope, running));
    return races.stream()
        .filter(race ->
            reduced.apply(race.local).stream()
                .filter(reduced.apply(race.remote)::contains)
                .anyMatch(
                    key -> hasTooFewServers(Objects.requireNonNull(running.get(key)), race.keep())))
        .flatMap(race -> Stream.of(race.local, race.remote))
        .filter(change -> change.value() != null) // the removal of an added server cannot be undone
        .max(Comparator.comparing(SharedChange::version).thenComparing(c -> c.item().subject()))
        .orElse(null);
  }

  /**
   * Returns the services from which a change takes a server out. In {@code running}, a removed
   * server must be absent, and a server that is taken out in another way must be present.
   */
  private static Set<VirtualServer.Key> servicesReducedBy(
      SharedChange change,
      ChangeSharingContext scope,
      Map<VirtualServer.Key, VirtualServer> running) {
    Item item = change.item();
    boolean removes = item.aspect() == Aspect.PRESENCE;
    return scope.servicesDecidedBy(change, running).stream()
        .filter(service ->
            item.real().isEmpty()
                || item.aspect() == Aspect.COMPACT_DRAIN
                || removes
                    != AddedServerValidator.hasServer(
                        service, ServiceSelectors.parseEndpoint(item.real(), 0)))
        .map(VirtualServer::key)
        .collect(Collectors.toSet());
  }

  private boolean hasTooFewServers(VirtualServer service, int keep) {
    ServicePool pool = pools.apply(service.key());
    Set<RealKey> remaining = enabledServers(service);
    if (pool != null) {
      Set<RealKey> before = enabledServers(pool.config());
      List<RealKey> failing =
          pool.status().reals().stream()
              .filter(real -> !real.alive() || real.state() == RealServerHealthState.GOING_DOWN)
              .map(PoolStatus.Real::key)
              .filter(before::contains)
              .toList();
      // Subtract the failing servers only if enough healthy ones existed before. A director that
      // was cut off finds all servers down, and must not undo a drain because of that.
      if (before.size() - failing.size() >= keep) {
        failing.forEach(remaining::remove);
      }
    }
    return remaining.size() < keep;
  }

  private static Set<RealKey> enabledServers(VirtualServer service) {
    return service.realServers().stream()
        .filter(server -> server.admin() == null && server.weight() > 0)
        .map(server -> new RealKey(server.address(), server.port()))
        .collect(Collectors.toCollection(HashSet::new));
  }

  /**
   * Returns all changes of the command that made this change. A drain of a whole address has one
   * change for each port.
   */
  private static Stream<SharedChange> changesOfSameCommand(SharedChange part, SharedChangeSet set) {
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
