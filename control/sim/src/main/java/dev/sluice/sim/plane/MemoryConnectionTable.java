package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The connection table of the simulated data plane, {@link MemoryPlane}. It maps flows to
 * connection entries and persistence templates, and iterates in insertion order. An entry expires
 * when it has been idle for the timeout of its state, but a template stays as long as its client
 * has connections.
 */
final class MemoryConnectionTable {
  private static final long SECOND = 1_000_000_000L;

  private final Map<MemoryFlowKey, MemoryConnectionEntry> entries = new LinkedHashMap<>();
  Timeouts timeouts = Timeouts.IPVS_DEFAULTS;

  Collection<MemoryConnectionEntry> all() {
    return entries.values();
  }

  /** Returns the entry of a flow, or null if there is none or it has expired. */
  @Nullable MemoryConnectionEntry find(MemoryFlowKey flow, long now) {
    MemoryConnectionEntry entry = entries.get(flow);
    return entry == null || isExpired(entry, now) ? null : entry;
  }

  /**
   * Creates an entry. It inherits the sync mark of an entry that it replaces, because the peers may
   * know the old entry.
   */
  MemoryConnectionEntry put(
      MemoryFlowKey flow, MemoryRealServer server, ConnectionState state, long seen) {
    var entry = new MemoryConnectionEntry(flow, server, state, seen);
    MemoryConnectionEntry before = entries.put(flow, entry);
    entry.mark = before == null ? null : before.mark;
    return entry;
  }

  void remove(MemoryConnectionEntry entry) {
    entries.remove(entry.flow);
  }

  /**
   * Counts the connections of a server whose state matches the predicate. Templates are not
   * counted.
   */
  int count(MemoryRealServer server, Predicate<ConnectionState> counts) {
    int count = 0;
    for (MemoryConnectionEntry entry : entries.values()) {
      if (entry.server == server && !entry.state.isTemplate() && counts.test(entry.state)) {
        count++;
      }
    }
    return count;
  }

  /** Returns how long an entry stays after its last packet. */
  long idleTimeoutNanos(MemoryConnectionEntry entry) {
    ServiceTable.Service service = entry.server.service.applied;
    return SECOND
        * (entry.state.isTemplate()
            ? service.persistence().timeoutSeconds()
            : entry.state.timeoutSeconds(service.features().timeouts().withDefaults(timeouts)));
  }

  private boolean isExpired(MemoryConnectionEntry entry, long now) {
    return now - entry.lastSeenNanos > idleTimeoutNanos(entry)
        && !(entry.state.isTemplate() && isInUse(entry));
  }

  private boolean isInUse(MemoryConnectionEntry template) {
    int prefix = template.server.service.applied.persistence().clientPrefix();
    return entries.values().stream()
        .anyMatch(e -> !e.state.isTemplate() && e.flow.template(prefix).equals(template.flow));
  }

  /** Removes the expired entries, and records which servers still have an entry. */
  void sweep(long now) {
    for (Iterator<MemoryConnectionEntry> all = entries.values().iterator(); all.hasNext(); ) {
      MemoryConnectionEntry entry = all.next();
      if (isExpired(entry, now)) {
        all.remove();
      } else {
        entry.server.neededAt = now;
      }
    }
  }
}
