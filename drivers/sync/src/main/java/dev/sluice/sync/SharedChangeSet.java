package dev.sluice.sync;

import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The runtime overrides (drains, weights, added or removed servers, client blocks) that directors
 * replicate to each other, as an immutable last-writer-wins map.
 *
 * <p>The set keeps the winning change of each {@link Item}, which is one property of one service or
 * server, such as its weight. The item of a drain ({@code Aspect.ADMIN}) may have wildcards for the
 * site and the service. The end of an override is stored as a tombstone, a change without a value.
 * Merging is commutative, associative and idempotent, so directors that exchange their sets in any
 * order end up with the same set. The director's {@code SharedOverrides} holds the current set.
 * This class does no I/O and reads no clock.
 */
public record SharedChangeSet(Map<Item, SharedChange> byItem) {
  /** The set without any change. */
  public static final SharedChangeSet EMPTY = new SharedChangeSet(Map.of());

  /**
   * The maximum number of tombstones, which is enough to reset all overrides that a director can
   * have.
   */
  public static final int MAX_TOMBSTONES = 30_000;

  /** The number of ended client blocks that are kept regardless of their age. */
  static final int MIN_KEPT_ENDED_BLOCKS = 1_000;

  private static final long DAY_MILLIS = 86_400_000;

  public SharedChangeSet {
    // Unlike Map.copyOf, a LinkedHashMap iterates in the same order in every run of the simulator.
    byItem = Collections.unmodifiableMap(new LinkedHashMap<>(byItem));
  }

  /**
   * Two concurrent changes of one item: the winner replaced the loser without its author having
   * seen the loser.
   */
  public record Conflict(SharedChange loser, SharedChange winner) {}

  /** Returns all changes, including tombstones. */
  public Collection<SharedChange> all() {
    return byItem.values();
  }

  /**
   * Returns the change that is in effect for an item, or null if there is none. The result may be a
   * wildcard change that applies to all sites or all services.
   */
  public @Nullable SharedChange effectiveChange(Item item) {
    return effectiveChange(byItem, item);
  }

  private static @Nullable SharedChange effectiveChange(
      Map<Item, SharedChange> changes, Item item) {
    // Client blocks and compact drains always apply to all sites, so they are stored under the
    // wildcard site.
    SharedChange best = changes.get(item.aspect().hasTarget() ? item : item.withSite(Item.ANY));
    if (item.aspect() == Aspect.ADMIN) {
      Item atAllSites = item.withSite(Item.ANY);
      for (Item wildcard : List.of(atAllSites, atAllSites.withService(Item.ANY))) {
        SharedChange other = changes.get(wildcard);
        if (other != null && (best == null || other.supersedes(best))) {
          best = other;
        }
      }
    }
    return best;
  }

  /**
   * Returns this set plus new local changes. Each new change wins over all known changes, and over
   * the changes that precede it in {@code values}.
   *
   * @param values the new value of each item; a null value ends the override
   * @param origin the random ID of this director's process
   */
  public SharedChangeSet with(
      Map<Item, @Nullable String> values, String author, long origin, long nowMillis) {
    return with(values, Map.of(), author, origin, nowMillis);
  }

  /**
   * Returns this set plus new local changes, some of which have {@link Terms}. Terms are the
   * conditions of a command that reach beyond one item, such as {@code --keep}.
   */
  public SharedChangeSet with(
      Map<Item, @Nullable String> values,
      Map<Item, Terms> terms,
      String author,
      long origin,
      long nowMillis) {
    // Terms relate changes of different items. For example, two drains of different servers with
    // --keep are a problem only if they are concurrent. So the versions of such changes must record
    // which of the other changes their author had seen.
    boolean hasKeepTerm = terms.values().stream().anyMatch(t -> t.keep() > 0);
    Map<Long, SharedChangeVersion> relatedByOrigin = new HashMap<>();
    Map<String, SharedChangeVersion> byHost = new HashMap<>();
    BinaryOperator<SharedChangeVersion> newerOf = BinaryOperator.maxBy(Comparator.naturalOrder());
    Set<String> sites = new HashSet<>(Set.of(Item.ANY));
    Map<String, Set<Item>> drainsByServer = new HashMap<>();
    Consumer<Item> index =
        item -> {
          if (item.isServerDrain()) {
            drainsByServer.computeIfAbsent(item.real(), _ -> new HashSet<>()).add(item);
          }
        };
    for (SharedChange change : all()) {
      index.accept(change.item());
      sites.add(change.item().site());
      if (hasKeepTerm || change.terms().keep() > 0) {
        relatedByOrigin.merge(change.version().origin(), change.version(), newerOf);
      }
      if (change.item().isServerDrain()) {
        byHost.merge(change.item().host(), change.version(), newerOf);
      }
    }
    var next = new LinkedHashMap<>(byItem);
    values.forEach((item, value) -> {
      var earlier = new ArrayList<>(overlappingVersions(next, sites, drainsByServer, item));
      earlier.addAll(relatedByOrigin.values());
      if (item.isServerDrain() && byHost.containsKey(item.host())) {
        earlier.add(byHost.get(item.host()));
      }
      var version = SharedChangeVersion.after(earlier, origin, nowMillis);
      Terms itemTerms = terms.getOrDefault(item, Terms.NONE);
      if (!itemTerms.covers().isEmpty()) {
        byHost.put(item.host(), version);
      }
      next.put(item, new SharedChange(item, value, version, author, itemTerms));
      sites.add(item.site());
      index.accept(item);
    });
    return compacted(next);
  }

  /** Returns the versions of all changes that overlap an item, directly or through a wildcard. */
  private static List<SharedChangeVersion> overlappingVersions(
      Map<Item, SharedChange> changes,
      Set<String> sites,
      Map<String, Set<Item>> drainsByServer,
      Item item) {
    Stream<Item> items =
        item.isForAllServices() && item.aspect().hasTarget()
            ? drainsByServer.getOrDefault(item.real(), Set.of()).stream()
            : sites.stream()
                .filter(site -> site.equals(Item.ANY) || item.appliesAt(site))
                .flatMap(site ->
                    Stream.of(item.withSite(site), item.withSite(site).withService(Item.ANY)));
    return items.map(changes::get).filter(Objects::nonNull).map(SharedChange::version).toList();
  }

  /**
   * Merges the changes that another director knows. Returns this same object if none of them is
   * new.
   */
  public SharedChangeSet merged(Collection<SharedChange> others) {
    return merged(others, _ -> true);
  }

  /**
   * Merges the changes that another director knows. A change of an item that this set does not have
   * yet is merged only if {@code acceptsNewItem} accepts the item.
   */
  public SharedChangeSet merged(Collection<SharedChange> others, Predicate<Item> acceptsNewItem) {
    Map<Item, SharedChange> next = null;
    for (SharedChange other : others) {
      SharedChange known = effectiveChange(next == null ? byItem : next, other.item());
      boolean wins = known == null || other.supersedes(known) || restoresTerms(other, known);
      if (wins && (byItem.containsKey(other.item()) || acceptsNewItem.test(other.item()))) {
        next = next == null ? new LinkedHashMap<>(byItem) : next;
        next.put(other.item(), other);
      }
    }
    SharedChangeSet result = next == null ? this : compacted(next);
    return result.equals(this) ? this : result;
  }

  /**
   * Returns whether {@code other} is the known change plus terms. A change loses all its terms, or
   * only the last resort, if a release before 0.4.0 has stored it.
   */
  private static boolean restoresTerms(SharedChange other, SharedChange known) {
    Terms all = other.terms();
    var older = new Terms(all.covers(), all.keep(), all.setAside(), /* lastResort= */ false);
    return !known.terms().equals(all)
        && (known.terms().equals(Terms.NONE) || known.terms().equals(older))
        && other.equals(
            new SharedChange(known.item(), known.value(), known.version(), known.author(), all));
  }

  /**
   * Drops the changes that a wildcard change has replaced, and the oldest tombstones above the
   * limit.
   */
  private static SharedChangeSet compacted(Map<Item, SharedChange> all) {
    all.values()
        .removeIf(
            c -> c.item().aspect() == Aspect.ADMIN && !c.equals(effectiveChange(all, c.item())));
    List<SharedChange> tombstones =
        all.values().stream()
            .filter(c -> c.value() == null && c.item().aspect() != Aspect.BLOCK)
            .toList();
    dropOldest(all, tombstones, tombstones.size() - MAX_TOMBSTONES);
    dropEndedBlocks(all);
    return new SharedChangeSet(all);
  }

  /**
   * Drops old client blocks that have ended. Scripts create and end blocks all day, so ended blocks
   * have their own quota and do not displace other tombstones. Most of them are dropped after a
   * day. The timestamp of the newest block serves as the current time, so that all directors drop
   * the same blocks.
   */
  private static void dropEndedBlocks(Map<Item, SharedChange> all) {
    List<SharedChange> blocks =
        all.values().stream().filter(c -> c.item().aspect() == Aspect.BLOCK).toList();
    long newestBlockMillis = blocks.stream().mapToLong(c -> c.version().millis()).max().orElse(0);
    List<SharedChange> ended =
        blocks.stream().filter(c -> c.endMillis() <= newestBlockMillis).toList();
    long oldCount =
        ended.stream().filter(c -> c.endMillis() < newestBlockMillis - DAY_MILLIS).count();
    dropOldest(
        all,
        ended,
        Math.max(
            ended.size() - MAX_TOMBSTONES,
            Math.min(oldCount, ended.size() - MIN_KEPT_ENDED_BLOCKS)));
  }

  private static void dropOldest(
      Map<Item, SharedChange> all, List<SharedChange> ended, long count) {
    if (count > 0) {
      ended.stream()
          .sorted(
              Comparator.comparingLong(SharedChange::endMillis)
                  .thenComparing(SharedChange::version)
                  .thenComparing(c -> c.item().toString()))
          .limit(count)
          .forEach(oldest -> all.remove(oldest.item()));
    }
  }

  /**
   * Returns the changes of this set that have lost, in the {@code later} set, against a concurrent
   * change with a different value.
   */
  public Set<Conflict> conflicts(SharedChangeSet later) {
    Set<Conflict> found = new LinkedHashSet<>();
    // An item that only the later set has can still have a loser in this set, but only if that
    // loser is a wildcard drain.
    Stream.concat(
            byItem.keySet().stream(),
            later.byItem.keySet().stream().filter(item -> item.aspect() == Aspect.ADMIN))
        .forEach(item -> {
          SharedChange loser = effectiveChange(item);
          SharedChange winner = later.effectiveChange(item);
          if (loser != null
              && winner != null
              && !Objects.equals(loser.value(), winner.value())
              && winner.supersedes(loser)
              && winner.version().conflictsWith(loser.version())) {
            found.add(new Conflict(loser, winner));
          }
        });
    return found;
  }
}
