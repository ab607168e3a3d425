package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangeVersion;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The runtime changes that a director knows from sharing them with its peers ({@code
 * share_changes}), plus its local exceptions. The value is immutable, and is stored across
 * restarts.
 *
 * <p>Each change sets one {@link Item}, such as the weight or the drain state of one server. A
 * change with {@code --local} hides the shared change of the same item on this director, until a
 * newer shared change of that item arrives. {@link #apply} turns the changes into {@link
 * RuntimeOverrides}.
 *
 * @param set the winning shared change for each item
 * @param local for each item with a local change, the version of the shared change that it hides
 */
public record KnownSharedChanges(SharedChangeSet set, Map<Item, SharedChangeVersion> local) {
  /** The value without any change. */
  public static final KnownSharedChanges NONE =
      new KnownSharedChanges(SharedChangeSet.EMPTY, Map.of());

  /**
   * The pseudo site that marks an item as changed with {@code --local}, in {@link #local} and in
   * the stored list.
   */
  private static final String LOCAL_SITE = ".";

  /**
   * The result of {@link KnownSharedChanges#apply}.
   *
   * @param known the changes, including those that were added to extend drains to further ports
   * @param result the resulting overrides
   */
  public record Applied(KnownSharedChanges known, SharedChangeApplier.Result result) {}

  /** Restores the value from a list that {@link #toStoredList} has returned. */
  public static KnownSharedChanges of(List<SharedChange> stored) {
    Map<Item, SharedChangeVersion> local = new LinkedHashMap<>();
    stored.stream()
        .filter(c -> c.item().site().equals(LOCAL_SITE))
        .forEach(c -> local.put(c.item(), c.version()));
    return new KnownSharedChanges(
        SharedChangeSet.EMPTY.merged(stored, OverrideValueCodec::isValid), local);
  }

  /** Returns the shared changes and the local exceptions as one list, for storing. */
  public List<SharedChange> toStoredList() {
    List<SharedChange> all = new ArrayList<>(set.all());
    local.forEach((item, version) -> all.add(new SharedChange(item, null, version, "")));
    return all;
  }

  /** Returns a copy with another set of shared changes. */
  public KnownSharedChanges with(SharedChangeSet next) {
    return new KnownSharedChanges(next, local);
  }

  /**
   * Returns a copy in which these items are changed locally. Each local change lasts until the next
   * shared change of its item.
   */
  public KnownSharedChanges withLocal(Collection<Item> items, String site) {
    var next = new LinkedHashMap<>(local);
    for (Item item : items) {
      SharedChange replaced = set.effectiveChange(item.withSite(site));
      if (replaced != null) {
        next.put(item.withSite(LOCAL_SITE), replaced.version());
      }
    }
    return new KnownSharedChanges(set, next);
  }

  /** Returns a copy in which the item's shared change applies again. */
  KnownSharedChanges withoutLocal(Item item) {
    var next = new LinkedHashMap<>(local);
    next.remove(item.withSite(LOCAL_SITE));
    return new KnownSharedChanges(set, next);
  }

  /**
   * Applies the changes to the overrides of a director at the given site. Drains of a whole address
   * are first extended to ports that they do not cover yet; see {@link SharedDrainExtender}.
   */
  public Applied apply(
      RuntimeOverrides before,
      String site,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Instant now) {
    Applied first = applyOnce(before, site, baseServices, now);
    List<SharedChange> copies =
        SharedDrainExtender.missingCopies(
            new ChangeSharingContext(true, site, set),
            before,
            () -> first.result.overrides().applyExceptCompact(baseServices, now).values());
    return copies.isEmpty()
        ? first
        : with(set.merged(copies)).applyOnce(before, site, baseServices, now);
  }

  private Applied applyOnce(
      RuntimeOverrides before,
      String site,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Instant now) {
    var validLocal = new LinkedHashMap<>(local);
    validLocal
        .entrySet()
        .removeIf(e -> {
          SharedChange last = set.effectiveChange(e.getKey().withSite(site));
          return last == null || !last.version().equals(e.getValue());
        });
    Set<Item> localItems =
        validLocal.keySet().stream().map(item -> item.withSite(site)).collect(Collectors.toSet());
    return new Applied(
        new KnownSharedChanges(set, validLocal),
        SharedChangeApplier.apply(
            before, new ChangeSharingContext(true, site, set), localItems, baseServices, now));
  }
}
