package dev.sluice.director.path;

import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.net.InetAddress;
import java.util.List;

/**
 * What the rounds have shown about one probe.
 *
 * <pre>
 * COMPARING → FAULT     it has failed here and passed there in three rounds
 * COMPARING → RESTING   it has passed here, failed on every peer, or had no verdict in 5 s
 * RESTING   → OVER      after 5 s
 * FAULT     → OVER      it has passed here, or failed there too, for 20 s
 * </pre>
 */
final class ProbeTrial {
  static final long MAX_COMPARISON_NANOS = 5 * ClockReading.SECOND;
  private static final long REST_NANOS = 5 * ClockReading.SECOND;
  private static final int PROVING_ROUNDS = 3;

  enum Stage {
    COMPARING,
    RESTING,
    FAULT,
    OVER
  }

  final PathProbe probe;
  Stage stage = Stage.COMPARING;

  /** The peer on which the probe has passed. */
  String witness = "";

  /** The neighbors to ask, or the address at which this director awaits the servers' replies. */
  List<InetAddress> own;

  /** The address at which the peer awaits the servers' replies, or the servers that pass there. */
  private List<InetAddress> peers = List.of();

  long askedNanos = Long.MIN_VALUE;
  private long sinceNanos;
  private long passingSinceNanos = ClockReading.NEVER;
  private int failedAlone;
  private int failedTogether;

  ProbeTrial(PathProbe probe, List<InetAddress> neighbors, long now) {
    this.probe = probe;
    own = neighbors;
    sinceNanos = now;
  }

  /** Returns the probe as this director runs it. */
  Result here() {
    return Result.unknown(probe, probe.kind() == Kind.NEIGHBORS ? own : peers);
  }

  /** Returns the probe as the peer is to run it. */
  Result there() {
    return Result.unknown(probe, own);
  }

  /** Returns whether a peer that passes the probe has been found, and should be kept. */
  boolean hasEvidence() {
    return stage == Stage.COMPARING && failedAlone > 0;
  }

  boolean isPassing() {
    return passingSinceNanos != ClockReading.NEVER;
  }

  /** Discards what only holds together with the peer of the last rounds. */
  void onPeerLost() {
    failedAlone = 0;
    peers = List.of();
  }

  /**
   * Adds a round, and returns whether the probe has failed on the peer.
   *
   * @param peerCount how many peers could be asked
   */
  boolean onRound(Result local, Result remote, String peer, int peerCount, long now) {
    boolean crossed = probe.kind() == Kind.FORWARDING;
    Outcome here = (crossed ? remote : local).outcome();
    Outcome there = (crossed ? local : remote).outcome();
    own = crossed ? local.addresses() : own;
    peers = remote.addresses();
    if (here == Outcome.PASSED || (there == Outcome.FAILED && stage == Stage.FAULT)) {
      onPassed(now);
    } else if (here == Outcome.FAILED && stage == Stage.FAULT) {
      passingSinceNanos = ClockReading.NEVER;
    } else if (there == Outcome.FAILED && stage == Stage.COMPARING) {
      failedAlone = 0;
      if (++failedTogether >= peerCount) {
        enter(Stage.RESTING, now);
      }
    } else if (here == Outcome.FAILED && there == Outcome.PASSED && stage == Stage.COMPARING) {
      witness = peer;
      if (++failedAlone >= PROVING_ROUNDS) {
        enter(Stage.FAULT, now);
      }
    }
    return there == Outcome.FAILED;
  }

  void onPassed(long now) {
    if (stage == Stage.COMPARING) {
      enter(Stage.RESTING, now);
    } else if (stage == Stage.FAULT) {
      passingSinceNanos = Math.min(passingSinceNanos, now);
      if (now - passingSinceNanos >= QuorumTracker.RECOVERY_HOLD_NANOS) {
        enter(Stage.OVER, now);
      }
    }
  }

  void onTime(long now) {
    if (stage == Stage.COMPARING && now - sinceNanos >= MAX_COMPARISON_NANOS) {
      enter(Stage.RESTING, now);
    } else if (stage == Stage.RESTING && now - sinceNanos >= REST_NANOS) {
      enter(Stage.OVER, now);
    }
  }

  private void enter(Stage next, long now) {
    stage = next;
    sinceNanos = now;
  }
}
