package dev.sluice.diagnose.watch;

import dev.sluice.lvs.Plane;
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

/** The servers of one service that symptoms have blamed, until the counters clear them. */
final class SuspectServers {

  private enum Blame {
    /** It failed while others served, so only a connection of its own clears it. */
    ALONE,
    /** All failed, perhaps because of the director, so a connection to any server may clear it. */
    SHARED
  }

  private record Count(long opened, long completed) {}

  private final Map<RealKey, Blame> suspects = new HashMap<>();
  private final Map<RealKey, Count> counts = new HashMap<>();

  /** When the first connection after the last symptom was completed; null: none was. */
  private @Nullable Long servedAt;

  /** Takes a symptom that is present. */
  void blame(Symptom.Scope scope) {
    servedAt = null;
    scope.servers().forEach(s -> suspects.put(s, scope.all() ? Blame.SHARED : Blame.ALONE));
  }

  /** Takes the plane's totals. */
  void count(ServiceTable.Service service, List<Plane.Handshakes> totals, long now) {
    Set<RealKey> active = active(service).collect(Collectors.toSet());
    boolean othersServe = servedAt != null;
    for (Plane.Handshakes h : totals) {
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

    if (servedAt != null && now - servedAt >= ClientProblems.RECOVERY_NANOS) {
      suspects
          .entrySet()
          .removeIf(s -> s.getValue() == Blame.SHARED || !active.contains(s.getKey()));
    }
  }

  /** The next totals cannot be compared with the last. */
  void forgetCounts() {
    counts.clear();
  }

  void clearIf(Predicate<RealKey> cleared) {
    suspects.keySet().removeIf(cleared);
  }

  boolean isEmpty() {
    return suspects.isEmpty();
  }

  /** Whether the plane has each of them. */
  boolean areAllIn(ServiceTable.Service service) {
    return service.reals().stream().filter(r -> suspects.containsKey(r.key())).count()
        == suspects.size();
  }

  /** Whether no other server takes clients. */
  boolean areAlone(ServiceTable.Service service) {
    return active(service).allMatch(suspects::containsKey);
  }

  private static Stream<RealKey> active(ServiceTable.Service service) {
    return service.reals().stream().filter(r -> r.weight() > 0).map(ServiceTable.Real::key);
  }
}
