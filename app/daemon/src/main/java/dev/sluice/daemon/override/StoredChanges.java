package dev.sluice.daemon.override;

import dev.sluice.api.override.StoredChange;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Shared changes to and from the records of {@code overrides.json}. */
final class StoredChanges {
  private StoredChanges() {}

  static StoredChange of(SharedChange change) {
    Item item = change.item();
    ChangeVersion version = change.version();
    List<Long> seen = new ArrayList<>();
    version.seen().forEach((origin, millis) -> seen.addAll(List.of(origin, millis)));
    return new StoredChange(
        item.site(),
        item.service(),
        item.real(),
        item.aspect().name(),
        change.value(),
        change.author(),
        version.millis(),
        version.origin(),
        seen,
        change.terms().covers(),
        change.terms().keep(),
        change.terms().setAside());
  }

  /** Leaves out those of an aspect that a later version has defined. */
  static List<SharedChange> read(@Nullable List<StoredChange> stored) {
    List<SharedChange> all = new ArrayList<>();
    for (StoredChange one : stored == null ? List.<StoredChange>of() : stored) {
      for (Aspect aspect : Aspect.values()) {
        if (aspect.name().equals(one.aspect())) {
          all.add(read(one, aspect));
        }
      }
    }
    return all;
  }

  private static SharedChange read(StoredChange one, Aspect aspect) {
    Map<Long, Long> seen = new HashMap<>();
    for (int i = 0; one.seen() != null && i < one.seen().size(); i += 2) {
      seen.put(one.seen().get(i), one.seen().get(i + 1));
    }
    return new SharedChange(
        new Item(
            Objects.requireNonNull(one.site()),
            Objects.requireNonNull(one.service()),
            Objects.requireNonNull(one.real()),
            aspect),
        one.value(),
        new ChangeVersion(one.millis(), one.origin(), seen),
        Objects.requireNonNull(one.author()),
        new SharedChange.Terms(
            Objects.requireNonNullElse(one.covers(), ""), one.keep(), one.setAside()));
  }
}
