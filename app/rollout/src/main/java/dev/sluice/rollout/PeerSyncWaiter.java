package dev.sluice.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.rollout.Step.Verdict;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * Waits in a rollout's {@link RolloutAgent} until this director's connection sync has reached the
 * given peers again, and fails after a grace period. {@link RolloutSyncCheck} requests this wait to
 * verify that a new configuration has not broken sync.
 */
final class PeerSyncWaiter {
  private PeerSyncWaiter() {}

  static Verdict await(RolloutAgentHost host, List<String> peers) {
    Instant deadline = host.now().plusSeconds(TrialHealthGate.GRACE_SECONDS);
    while (true) {
      DirectorHealth health = host.health();
      List<String> missing = peers.stream().filter(p -> !health.livePeers().contains(p)).toList();
      if (missing.isEmpty()) {
        return Verdict.of(Verdict.Result.PASSED, List.of());
      }
      if (host.now().isAfter(deadline)) {
        return Verdict.of(
            Verdict.Result.FAILED,
            Stream.concat(
                    Stream.of("it is no longer in sync with " + String.join(", ", missing)),
                    health.problems().stream()
                        .filter(problem -> problem.is(ProblemCode.PEER_NOT_IN_SYNC))
                        .map(Problem::sentence))
                .toList());
      }
      host.sleep();
    }
  }
}
