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
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The winning change of each item. Merging is commutative, associative and idempotent, so directors
 * that exchange their sets in any order end with the same one. Pure.
 */
public record ChangeSet(Map<Item, SharedChange> byItem) {
  /** Nothing was changed. */
  public static final ChangeSet EMPTY = new ChangeSet(Map.of());

  /** The most tombstones; enough for a reset of all overrides that a director can have. */
  public static final int MAX_TOMBSTONES = 30_000;

  /** So many ended blocks are kept however old they are. */
  static final int FEW_ENDED_BLOCKS = 1_000;

  private static final long DAY_MILLIS = 86_400_000;

  public ChangeSet {
    // Unlike that of Map.copyOf, its order is the same in each run of the simulator.
    byItem = Collections.unmodifiableMap(new LinkedHashMap<>(byItem));
  }

  /** A change that was replaced by one made without knowledge of it. */
  public record Conflict(SharedChange loser, SharedChange winner) {}

  /** All changes. */
  public Collection<SharedChange> all() {
    return byItem.values();
  }

  /** The change that decides an item, which may be one for any site or service; null: none. */
  public @Nullable SharedChange decisive(Item item) {
    return decisive(byItem, item);
  }

  private static @Nullable SharedChange decisive(Map<Item, SharedChange> in, Item item) {
    // Every block is one of all sites.
    SharedChange best = in.get(item.aspect() == Aspect.BLOCK ? item.at(Item.ANY) : item);
    if (item.aspect() == Aspect.ADMIN) {
      Item everywhere = item.at(Item.ANY);
      for (Item wider : List.of(everywhere, everywhere.in(Item.ANY))) {
        SharedChange other = in.get(wider);
        if (other != null && (best == null || other.beats(best))) {
          best = other;
        }
      }
    }
    return best;
  }

  /**
   * With new changes, each of which wins over all that is known and over those before it.
   *
   * @param values by item; null ends an override
   */
  public ChangeSet with(
      Map<Item, @Nullable String> values, String author, long origin, long nowMillis) {
    return with(values, Map.of(), author, origin, nowMillis);
  }

  /** The same for changes of which some have terms. */
  public ChangeSet with(
      Map<Item, @Nullable String> values,
      Map<Item, Terms> terms,
      String author,
      long origin,
      long nowMillis) {
    // Terms relate changes of different items, so their versions must show which knew of which.
    boolean promises = terms.values().stream().anyMatch(t -> t.keep() > 0);
    Map<Long, ChangeVersion> related = new HashMap<>();
    Map<String, ChangeVersion> byHost = new HashMap<>();
    BinaryOperator<ChangeVersion> later = BinaryOperator.maxBy(Comparator.naturalOrder());
    Set<String> sites = new HashSet<>(Set.of(Item.ANY));
    for (SharedChange change : all()) {
      sites.add(change.item().site());
      if (promises || change.terms().keep() > 0) {
        related.merge(change.version().origin(), change.version(), later);
      }
      if (change.item().isServerDrain()) {
        byHost.merge(change.item().host(), change.version(), later);
      }
    }
    var next = new LinkedHashMap<>(byItem);
    values.forEach((item, value) -> {
      var earlier = new ArrayList<>(overlapping(next, sites, item));
      earlier.addAll(related.values());
      if (item.isServerDrain() && byHost.containsKey(item.host())) {
        earlier.add(byHost.get(item.host()));
      }
      var version = ChangeVersion.after(earlier, origin, nowMillis);
      Terms its = terms.getOrDefault(item, Terms.NONE);
      if (!its.covers().isEmpty()) {
        byHost.put(item.host(), version);
      }
      next.put(item, new SharedChange(item, value, version, author, its));
      sites.add(item.site());
    });
    return compacted(next);
  }

  private static List<ChangeVersion> overlapping(
      Map<Item, SharedChange> in, Set<String> sites, Item item) {
    Stream<Item> items =
        item.isOfAnyService() && item.aspect() != Aspect.BLOCK
            ? in.keySet().stream()
                .filter(
                    other -> other.aspect() == item.aspect() && other.real().equals(item.real()))
            : sites.stream()
                .filter(site -> site.equals(Item.ANY) || item.appliesAt(site))
                .flatMap(site -> Stream.of(item.at(site), item.at(site).in(Item.ANY)));
    return items.map(in::get).filter(Objects::nonNull).map(SharedChange::version).toList();
  }

  /** With the changes that another director knows; this very object if none of them is new. */
  public ChangeSet merged(Collection<SharedChange> others) {
    return merged(others, _ -> true);
  }

  /** The same; {@code valid} says which of the items that this set lacks are taken. */
  public ChangeSet merged(Collection<SharedChange> others, Predicate<Item> valid) {
    Map<Item, SharedChange> next = null;
    for (SharedChange other : others) {
      SharedChange known = decisive(next == null ? byItem : next, other.item());
      boolean wins = known == null || other.beats(known) || restoresTerms(other, known);
      if (wins && (byItem.containsKey(other.item()) || valid.test(other.item()))) {
        next = next == null ? new LinkedHashMap<>(byItem) : next;
        next.put(other.item(), other);
      }
    }
    ChangeSet result = next == null ? this : compacted(next);
    return result.equals(this) ? this : result;
  }

  /** A change loses its terms on the way through a released version. */
  private static boolean restoresTerms(SharedChange other, SharedChange known) {
    return !other.terms().equals(Terms.NONE)
        && known.equals(
            new SharedChange(other.item(), other.value(), other.version(), other.author()));
  }

  /** Drops the changes that a wider one has replaced, and the oldest tombstones. */
  private static ChangeSet compacted(Map<Item, SharedChange> all) {
    all.values()
        .removeIf(c -> c.item().aspect() == Aspect.ADMIN && !c.equals(decisive(all, c.item())));
    List<SharedChange> tombstones =
        all.values().stream()
            .filter(c -> c.value() == null && c.item().aspect() != Aspect.BLOCK)
            .toList();
    dropOldest(all, tombstones, tombstones.size() - MAX_TOMBSTONES);
    dropEndedBlocks(all);
    return new ChangeSet(all);
  }

  /**
   * Scripts make and end blocks all day. So these do not displace other tombstones, and most go
   * after a day. The newest block stands in for the clock, so that all directors drop the same.
   */
  private static void dropEndedBlocks(Map<Item, SharedChange> all) {
    List<SharedChange> blocks =
        all.values().stream().filter(c -> c.item().aspect() == Aspect.BLOCK).toList();
    long now = blocks.stream().mapToLong(c -> c.version().millis()).max().orElse(0);
    List<SharedChange> ended = blocks.stream().filter(c -> c.endMillis() <= now).toList();
    long old = ended.stream().filter(c -> c.endMillis() < now - DAY_MILLIS).count();
    dropOldest(
        all,
        ended,
        Math.max(ended.size() - MAX_TOMBSTONES, Math.min(old, ended.size() - FEW_ENDED_BLOCKS)));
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

  /** The changes of this set that have lost in a later one, against a different value. */
  public Set<Conflict> conflicts(ChangeSet later) {
    Set<Conflict> found = new LinkedHashSet<>();
    // An item that only the later set has can have a loser here only if that is a wider drain.
    Stream.concat(
            byItem.keySet().stream(),
            later.byItem.keySet().stream().filter(item -> item.aspect() == Aspect.ADMIN))
        .forEach(item -> {
          SharedChange loser = decisive(item);
          SharedChange winner = later.decisive(item);
          if (loser != null
              && winner != null
              && !Objects.equals(loser.value(), winner.value())
              && winner.beats(loser)
              && winner.version().conflictsWith(loser.version())) {
            found.add(new Conflict(loser, winner));
          }
        });
    return found;
  }
}
