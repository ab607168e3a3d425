package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.vrrp.VrrpSnapshot.Instance;
import dev.sluice.vrrp.VrrpSnapshot.Tracker;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.TrackerReading;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds the problems for failed VRRP trackers: tracked programs that are down, and other trackers
 * that lower an instance's priority without putting it into FAULT. {@link VrrpProblems} calls it,
 * and reports the instances in FAULT itself.
 */
final class TrackerProblems {
  private TrackerProblems() {}

  /**
   * Returns one problem for each failed tracker. If several instances use the tracker, the problem
   * names one that is MASTER, because clients depend on that instance.
   */
  static List<Problem> of(List<Instance> instances) {
    Map<Subject, Problem> all = new LinkedHashMap<>();
    for (Instance instance :
        instances.stream()
            .sorted(Comparator.comparing(i -> i.state() != VrrpState.MASTER))
            .toList()) {
      for (Tracker tracker : instance.trackers()) {
        Subject subject = Subject.tracker(tracker.kind(), tracker.name());
        if (isProgramDown(tracker)) {
          all.putIfAbsent(subject, programDown(subject, tracker, instance));
        } else if (lowersPriority(tracker)) {
          all.putIfAbsent(subject, problem(subject, tracker, instance));
        }
      }
    }
    return List.copyOf(all.values());
  }

  private static boolean isProgramDown(Tracker tracker) {
    return tracker.source() == Source.PROGRAM
        && tracker.reading() instanceof TrackerReading.Down
        && !tracker.reverse();
  }

  private static Problem programDown(Subject subject, Tracker tracker, Instance instance) {
    boolean master = instance.state() == VrrpState.MASTER;
    return ProblemCode.PROGRAM_DOWN
        .of(
            subject,
            "%s is down (%s); %s"
                .formatted(
                    tracker.name(),
                    tracker.evidence(),
                    master
                        ? "clients of " + instance.name() + " still come here"
                        : "this director cannot act as a backup for " + instance.name()))
        .criticalIf(master);
  }

  private static boolean lowersPriority(Tracker tracker) {
    if (tracker.weight() == 0) {
      return false;
    }
    return switch (tracker.source()) {
      case PLANE -> false; // The plane has its own problem codes.
      case FILE -> tracker.term() < 0;
      default -> tracker.reading().equals(TrackerReading.of(tracker.reverse()));
    };
  }

  private static Problem problem(Subject subject, Tracker tracker, Instance instance) {
    boolean master = instance.state() == VrrpState.MASTER;
    return ProblemCode.TRACKER_FAILED.of(
        subject,
        "%s %s %s%s, which lowers %s to priority %d%s"
            .formatted(
                subject.id(),
                tracker.source() == Source.FILE ? "reads" : "is",
                tracker.reading().description(),
                tracker.evidence().isEmpty() ? "" : " (" + tracker.evidence() + ")",
                instance.name(),
                instance.effectivePriority(),
                master ? "; it is still MASTER" : ""),
        master
            ? ""
            : "fix the script, interface or process that the tracker monitors; 'sluice get trackers' has details");
  }
}
