package dev.sluice.cli.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.rollout.Step.Verdict;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** The agent's part of {@link SyncRules}: waits until this director is connected to its peers. */
final class PeerWait {
  private PeerWait() {}

  static Verdict await(Machine machine, List<String> peers) {
    Instant end = machine.now().plusSeconds(HealthGate.GRACE_SECONDS);
    while (true) {
      Health health = machine.health();
      List<String> missing = peers.stream().filter(p -> !health.livePeers().contains(p)).toList();
      if (missing.isEmpty()) {
        return new Verdict(Verdict.Result.PASSED, List.of());
      }
      if (machine.now().isAfter(end)) {
        return new Verdict(
            Verdict.Result.FAILED,
            Stream.concat(
                    Stream.of("it is no longer in sync with " + String.join(", ", missing)),
                    health.problems().stream()
                        .filter(problem -> problem.is(ProblemCode.PEER_NOT_IN_SYNC))
                        .map(Problem::sentence))
                .toList());
      }
      machine.pause();
    }
  }
}
