package dev.sluice.diagnose.watch;

import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The real servers of one service that symptoms have blamed for failed clients. A server stays
 * suspect until the data plane's counters show a completed handshake that clears it. {@link
 * ClientProblemTracker} keeps an instance for each open problem, on the core thread, and resolves
 * the problem only when no suspect is left.
 */
final class SuspectServers {

  private enum Blame {
    /**
     * The server failed while others worked, so only a completed connection to this server clears
     * it.
     */
    ALONE,
    /**
     * All servers failed, perhaps because of the director, so a completed connection to any server
     * may clear this one.
     */
    SHARED
  }

  private record Count(long opened, long completed) {}

  private final Map<RealKey, Blame> suspects = new HashMap<>();
  private final Map<RealKey, Count> counts = new HashMap<>();

  /**
   * The time at which the first connection after the last symptom was completed, or null if none
   * has been.
   */
  private @Nullable Long servedAt;

  /** Marks the servers of a current symptom as suspect. */
  void blame(Symptom.Scope scope) {
    servedAt = null;
    scope.servers().forEach(s -> suspects.put(s, scope.all() ? Blame.SHARED : Blame.ALONE));
  }

  /**
   * Compares the plane's handshake totals with the previous ones, and clears the servers that work
   * again.
   */
  void count(ServiceTable.Service service, List<DataPlane.Handshakes> totals, long now) {
    Set<RealKey> active = active(service).collect(Collectors.toSet());
    boolean othersServe = servedAt != null;
    for (DataPlane.Handshakes h : totals) {
      Count before = counts.getOrDefault(h.real(), new Count(h.opened(), h.established()));
      if (h.opened() < before.opened) {
        before = new Count(0, 0); // its counters restarted
      }
      counts.put(h.real(), new Count(h.opened(), Math.max(before.completed, h.established())));
      // Clients that move away from a server without weight look as if it had served them.
      if (h.established() > before.completed && active.contains(h.real())) {
        suspects.remove(h.real());

        if (servedAt == null) {
          servedAt = now;
        }
      } else if (h.opened() > before.opened && othersServe) {
        suspects.replace(h.real(), Blame.ALONE);
      }
    }

    if (servedAt != null && now - servedAt >= ClientProblemTracker.RECOVERY_NANOS) {
      suspects
          .entrySet()
          .removeIf(s -> s.getValue() == Blame.SHARED || !active.contains(s.getKey()));
    }
  }

  /** Forgets the previous totals, because the next ones cannot be compared with them. */
  void forgetCounts() {
    counts.clear();
  }

  void clearIf(Predicate<RealKey> cleared) {
    suspects.keySet().removeIf(cleared);
  }

  boolean isEmpty() {
    return suspects.isEmpty();
  }

  /** Returns whether every suspect server is in the service's table. */
  boolean areAllIn(ServiceTable.Service service) {
    return service.reals().stream().filter(r -> suspects.containsKey(r.key())).count()
        == suspects.size();
  }

  /** Returns whether only suspect servers get clients. */
  boolean areAlone(ServiceTable.Service service) {
    return active(service).allMatch(suspects::containsKey);
  }

  private static Stream<RealKey> active(ServiceTable.Service service) {
    return service.reals().stream().filter(r -> r.weight() > 0).map(ServiceTable.Real::key);
  }
}
