package dev.sluice.daemon;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.daemon.reload.EditedFiles;
import dev.sluice.linux.state.LostState;
import dev.sluice.linux.thread.Supervisor;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Gathers the problems of the parts that only the daemon knows; on the core thread. */
record DaemonProblems(Subsystems parts, RuntimeDir runtime, EditedFiles edited) {
  List<Problem> all() {
    List<String> instances =
        parts.configuration.get().vrrpInstances().stream().map(VrrpInstance::name).toList();
    return Stream.of(
            parts.choice.fallback(),
            parts.ipvs.problems(),
            parts.http.problems(),
            parts.orders.problems(),
            parts.events.problems(),
            parts.events.flapping(instances),
            parts.healthFile.problems(),
            parts.connectionLog.problems(),
            parts.discovery.problems(),
            parts.overrides.problems(),
            parts.revisions.problems(),
            parts.losses.problems(),
            edited.problems(),
            failingThreads(System.nanoTime()),
            edited.differing(),
            damaged(runtime.directory()),
            damaged(runtime.state()))
        .flatMap(List::stream)
        .toList();
  }

  static List<Problem> failingThreads(long nowNanos) {
    return Supervisor.failing(nowNanos).entrySet().stream()
        .map(thread -> failing(thread.getKey(), thread.getValue().count()))
        .toList();
  }

  private static Problem failing(String thread, long count) {
    return ProblemCode.THREAD_FAILING.of(
        Subject.of(Subject.Kind.THREAD, thread),
        "the thread %s has failed %s, and its task is retried"
            .formatted(thread, count == 1 ? "once" : count + " times"));
  }

  private static List<Problem> damaged(Path folder) {
    return ProblemCode.STATE_DAMAGED.ofEach(Subject.Kind.FILE, LostState.warnings(folder));
  }
}
