package dev.sluice.report.history;

import dev.sluice.api.event.Event;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.vrrp.PlannedMove;
import dev.sluice.vrrp.VrrpEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts how often each VRRP instance became MASTER or stopped being it, unless an operator asked
 * for that. Ages go by the monotonic clock, so setting the time neither raises nor hides a warning.
 * Thread-safe.
 */
public final class Failovers {
  /**
   * So many within {@link #WINDOW} are flapping; a reboot of each director of a pair makes four.
   */
  static final int FLAPPING = 5;

  static final Duration WINDOW = Duration.ofMinutes(15);

  /** Of one instance; older ones are forgotten. */
  private static final int MOST = 100;

  private record Failover(long id, long nanos, Instant at, String cause) {}

  /** By instance, the oldest first. */
  private final Map<String, List<Failover>> byInstance = new HashMap<>();

  /** Begins without any. */
  public Failovers() {}

  /**
   * Takes an event, in any order; most are no failover.
   *
   * @param now with {@code nanos}: the present on both clocks
   */
  public synchronized void add(Event event, Instant now, long nanos) {
    String instance = event.subject();
    String cause = event.cause();
    if (!event.type().equals("vrrp_state_changed")
        || instance == null
        || cause == null
        || !isFailover(event, cause)) {
      return;
    }
    Instant at = Instant.parse(event.at());
    // Stored by a daemon whose clock was ahead: its age is unknown.
    if (at.isAfter(now)) {
      return;
    }
    Duration age = Duration.between(at, now);
    List<Failover> all = byInstance.computeIfAbsent(instance, _ -> new ArrayList<>());
    all.add(
        new Failover(
            event.id(), nanos - (age.compareTo(WINDOW) < 0 ? age : WINDOW).toNanos(), at, cause));
    all.sort(Comparator.comparingLong(Failover::id));
    if (all.size() > MOST) {
      all.removeFirst();
    }
  }

  private static boolean isFailover(Event event, String cause) {
    return ("MASTER".equals(event.before()) || "MASTER".equals(event.after()))
        && !"INIT".equals(event.before())
        && !cause.startsWith(VrrpEvent.StateChanged.NO_MASTER_HEARD)
        && !cause.startsWith(PlannedMove.SWITCHOVER);
  }

  private List<Failover> recent(String instance, long nanos) {
    return byInstance.getOrDefault(instance, List.of()).stream()
        .filter(failover -> nanos - failover.nanos() < WINDOW.toNanos())
        .toList();
  }

  /** Whether an instance fails over again and again. */
  public synchronized boolean isFlapping(String instance, long nanos) {
    return recent(instance, nanos).size() >= FLAPPING;
  }

  /** The time of an instance's last failover; null: none is known. */
  public synchronized @Nullable Instant last(String instance) {
    List<Failover> all = byInstance.get(instance);
    return all == null ? null : all.getLast().at();
  }

  /** A problem for each of these instances that is flapping. */
  public synchronized List<Problem> problems(List<String> instances, long nanos) {
    List<Problem> problems = new ArrayList<>();
    for (String instance : instances) {
      List<Failover> recent = recent(instance, nanos);
      if (recent.size() >= FLAPPING) {
        problems.add(
            ProblemCode.INSTANCE_FLAPPING.of(
                Subject.of(Subject.Kind.INSTANCE, instance),
                "%s is flapping: %s%d failovers in the last %d min (the last one: %s)"
                    .formatted(
                        instance,
                        recent.size() == MOST ? "at least " : "",
                        recent.size(),
                        WINDOW.toMinutes(),
                        recent.getLast().cause()),
                "'sluice why instance "
                    + instance
                    + "' lists the causes; fix the most frequent one. If the instance tracks no program, preempt_delay postpones each failback"));
      }
    }
    return problems;
  }
}
