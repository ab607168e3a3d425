package dev.sluice.daemon.override;

import dev.sluice.api.override.StoredChange;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a {@link SharedChange} and its record in {@code overrides.json}. A shared change
 * is an operator's change by command, such as a drain or a new weight, that is replicated to all
 * directors. {@link OverrideStore} uses this codec when it writes and reads the file.
 */
final class StoredChangeCodec {
  private StoredChangeCodec() {}

  static StoredChange encode(SharedChange change) {
    Item item = change.item();
    SharedChangeVersion version = change.version();
    // The version vector has, for each daemon that makes changes (an origin), the time of its last
    // change that the author had seen. It is stored as a flat list of pairs: origin, time, origin,
    // time and so on.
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
        change.terms().setAside(),
        change.terms().lastResort() ? true : null);
  }

  /**
   * Decodes the stored changes. Skips a change whose aspect (the property that it changes) is
   * unknown because a later release has defined it.
   */
  static List<SharedChange> decode(@Nullable List<StoredChange> stored) {
    List<SharedChange> all = new ArrayList<>();
    for (StoredChange entry : stored == null ? List.<StoredChange>of() : stored) {
      for (Aspect aspect : Aspect.values()) {
        if (aspect.name().equals(entry.aspect())) {
          all.add(decode(entry, aspect));
        }
      }
    }
    return all;
  }

  private static SharedChange decode(StoredChange entry, Aspect aspect) {
    Map<Long, Long> seen = new HashMap<>();
    for (int i = 0; entry.seen() != null && i < entry.seen().size(); i += 2) {
      seen.put(entry.seen().get(i), entry.seen().get(i + 1));
    }
    return new SharedChange(
        new Item(
            Objects.requireNonNull(entry.site()),
            Objects.requireNonNull(entry.service()),
            Objects.requireNonNull(entry.real()),
            aspect),
        entry.value(),
        new SharedChangeVersion(entry.millis(), entry.origin(), seen),
        Objects.requireNonNull(entry.author()),
        new SharedChange.Terms(
            Objects.requireNonNullElse(entry.covers(), ""),
            entry.keep(),
            entry.setAside(),
            Boolean.TRUE.equals(entry.lastResort())));
  }
}
