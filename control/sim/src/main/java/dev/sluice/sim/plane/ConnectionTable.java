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

/** The entries of a plane, in the order of their creation, and their expiry. */
final class ConnectionTable {
  private static final long SECOND = 1_000_000_000L;

  private final Map<Flow, Entry> entries = new LinkedHashMap<>();
  Timeouts timeouts = Timeouts.IPVS;

  Collection<Entry> all() {
    return entries.values();
  }

  /** Null: there is none, or it has expired. */
  @Nullable Entry find(Flow flow, long now) {
    Entry entry = entries.get(flow);
    return entry == null || isExpired(entry, now) ? null : entry;
  }

  /** Makes an entry. One that was there leaves its mark, as the peers may know that one. */
  Entry put(Flow flow, Server server, ConnectionState state, long seen) {
    var entry = new Entry(flow, server, state, seen);
    Entry before = entries.put(flow, entry);
    entry.mark = before == null ? null : before.mark;
    return entry;
  }

  void remove(Entry entry) {
    entries.remove(entry.flow);
  }

  /** The connections of a server that are in such a state. */
  int count(Server server, Predicate<ConnectionState> counts) {
    int count = 0;
    for (Entry entry : entries.values()) {
      if (entry.server == server && !entry.state.template() && counts.test(entry.state)) {
        count++;
      }
    }
    return count;
  }

  /** How long an entry outlives its last packet. */
  long lifeNanos(Entry entry) {
    ServiceTable.Service service = entry.server.service.applied;
    return SECOND
        * (entry.state.template()
            ? service.persistence().timeoutSeconds()
            : entry.state.timeoutSeconds(service.features().timeouts().or(timeouts)));
  }

  private boolean isExpired(Entry entry, long now) {
    return now - entry.seen > lifeNanos(entry) && !(entry.state.template() && isInUse(entry));
  }

  private boolean isInUse(Entry template) {
    int prefix = template.server.service.applied.persistence().clientPrefix();
    return entries.values().stream()
        .anyMatch(e -> !e.state.template() && e.flow.template(prefix).equals(template.flow));
  }

  /** Removes what has expired, and notes which servers are still needed. */
  void sweep(long now) {
    for (Iterator<Entry> all = entries.values().iterator(); all.hasNext(); ) {
      Entry entry = all.next();
      if (isExpired(entry, now)) {
        all.remove();
      } else {
        entry.server.neededAt = now;
      }
    }
  }
}
