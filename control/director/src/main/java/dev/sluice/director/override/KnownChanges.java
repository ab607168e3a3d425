package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Item;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a director knows of shared changes: an immutable value.
 *
 * @param local items with a local change, and the shared change that it replaces here
 */
public record KnownChanges(ChangeSet set, Map<Item, ChangeVersion> local) {
  /** Nothing was changed. */
  public static final KnownChanges NONE = new KnownChanges(ChangeSet.EMPTY, Map.of());

  /** In the stored list, the site of an item that was changed with {@code --local}. */
  private static final String LOCAL = ".";

  /** The overrides that follow from the changes, and the changes with what was added for that. */
  public record Applied(KnownChanges known, ChangeApplier.Result result) {}

  /** Reads what {@link #stored} has made. */
  public static KnownChanges of(List<SharedChange> stored) {
    Map<Item, ChangeVersion> local = new LinkedHashMap<>();
    stored.stream()
        .filter(c -> c.item().site().equals(LOCAL))
        .forEach(c -> local.put(c.item(), c.version()));
    return new KnownChanges(ChangeSet.EMPTY.merged(stored, OverrideValues::isValid), local);
  }

  /** As one list. */
  public List<SharedChange> stored() {
    List<SharedChange> all = new ArrayList<>(set.all());
    local.forEach((item, version) -> all.add(new SharedChange(item, null, version, "")));
    return all;
  }

  /** With other shared changes. */
  public KnownChanges with(ChangeSet next) {
    return new KnownChanges(next, local);
  }

  /** With local changes of these items, which last until the next shared change of each. */
  public KnownChanges withLocal(Collection<Item> items, String site) {
    var next = new LinkedHashMap<>(local);
    for (Item item : items) {
      SharedChange replaced = set.decisive(item.at(site));
      if (replaced != null) {
        next.put(item.at(LOCAL), replaced.version());
      }
    }
    return new KnownChanges(set, next);
  }

  /** Applies the changes to the services of a director of this site. */
  public Applied apply(
      Overrides before, String site, Map<VirtualServer.Key, VirtualServer> file, Instant now) {
    Applied first = applyOnce(before, site, file, now);
    List<SharedChange> copies =
        SharedCover.copies(
            new ChangeScope(true, site, set),
            before,
            () -> first.result.overrides().over(file, now).values());
    return copies.isEmpty() ? first : with(set.merged(copies)).applyOnce(before, site, file, now);
  }

  private Applied applyOnce(
      Overrides before, String site, Map<VirtualServer.Key, VirtualServer> file, Instant now) {
    var lasting = new LinkedHashMap<>(local);
    lasting
        .entrySet()
        .removeIf(e -> {
          SharedChange last = set.decisive(e.getKey().at(site));
          return last == null || !last.version().equals(e.getValue());
        });
    Set<Item> kept =
        lasting.keySet().stream().map(item -> item.at(site)).collect(Collectors.toSet());
    return new Applied(
        new KnownChanges(set, lasting),
        ChangeApplier.apply(before, new ChangeScope(true, site, set), kept, file, now));
  }
}
