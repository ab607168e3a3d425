package dev.sluice.director.path;

import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the rounds have shown about one probe.
 *
 * <pre>
 * COMPARING → FAULT     it has failed here and passed there in three rounds
 * COMPARING → RESTING   it has passed here, failed on every peer, or had no verdict in 5 s
 * RESTING   → OVER      after 5 s
 * FAULT     → OVER      for 20 s, it has passed here, failed there too, or been impossible
 * BASELINE  → OVER      after the round that follows the exchange of addresses
 * </pre>
 */
final class ProbeTrial {
  /** Begun comparisons come first, because only {@link PathProbe#MAX_PROBES} fit into a round. */
  static final Comparator<ProbeTrial> URGENCY =
      Comparator.<ProbeTrial, Boolean>comparing(t -> !t.underWay)
          .thenComparingLong(t -> t.underWay ? t.sinceNanos : t.askedNanos);

  static final long MAX_COMPARISON_NANOS = 5 * ClockReading.SECOND;
  private static final long REST_NANOS = 5 * ClockReading.SECOND;
  private static final int PROVING_ROUNDS = 3;

  enum Stage {
    /**
     * Nothing is suspected. The probe only shows whether a peer can be a {@link Witnesses witness}.
     */
    BASELINE,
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

  private String asked = "";

  /** Chooses the peer to ask. It advances when that peer is no help. */
  private int turn;

  private boolean underWay;
  private long askedNanos = Long.MIN_VALUE;
  private long sinceNanos;
  private long passingSinceNanos = ClockReading.NEVER;
  private int failedAlone;
  private int failedTogether;

  ProbeTrial(PathProbe probe, List<InetAddress> neighbors, long now) {
    this.probe = probe;
    own = neighbors;
    sinceNanos = now;
  }

  static ProbeTrial baseline(PathProbe probe, String peer, long now) {
    var trial = new ProbeTrial(probe, List.of(), now);
    trial.stage = Stage.BASELINE;
    trial.asked = peer;
    trial.askedNanos = now;
    return trial;
  }

  /** Returns the probe as this director runs it. */
  Result here() {
    return Result.unknown(probe, probe.kind() == Kind.NEIGHBORS ? own : peers);
  }

  /** Returns the probe as the peer is to run it. */
  Result there() {
    return Result.unknown(probe, own);
  }

  boolean isPassing() {
    return passingSinceNanos != ClockReading.NEVER;
  }

  boolean isDue(long now) {
    return switch (stage) {
      case BASELINE, COMPARING -> true;
      case FAULT -> underWay || askedNanos <= now - ClockReading.SECOND;
      case RESTING, OVER -> false;
    };
  }

  /** Returns the peer for the next round. Without any, a fault can still end. */
  String choose(List<String> witnesses) {
    if (stage == Stage.BASELINE) {
      return asked;
    }
    return witnesses.isEmpty() ? "" : witnesses.get(Math.floorMod(turn, witnesses.size()));
  }

  void onAsked(String peer, long now) {
    if (!peer.equals(asked)) {
      forgetPeer();
    }
    asked = peer;
    sinceNanos = askedNanos == Long.MIN_VALUE ? now : sinceNanos;
    askedNanos = now;
  }

  /** Discards what only holds together with the peer of the last rounds. */
  private void forgetPeer() {
    failedAlone = 0;
    peers = List.of();
    own = probe.kind() == Kind.FORWARDING ? List.of() : own;
  }

  /**
   * Adds a round.
   *
   * @param remote null if the peer's report is missing or late
   * @param peerCount how many peers could be asked
   */
  void onRound(Result local, @Nullable Result remote, int peerCount, long now) {
    boolean crossed = probe.kind() == Kind.FORWARDING;
    boolean impossible = isImpossible(local) || (crossed && remote != null && isImpossible(remote));
    boolean exchanged = false;
    Outcome here = crossed ? Outcome.UNKNOWN : local.outcome();
    Outcome there = Outcome.UNKNOWN;
    if (remote == null) {
      forgetPeer();
    } else {
      here = (crossed ? remote : local).outcome();
      there = (crossed ? local : remote).outcome();
      exchanged = crossed && peers.isEmpty() && !impossible && there == Outcome.UNKNOWN;
      own = crossed ? local.addresses() : own;
      peers = remote.addresses();
    }
    if (stage == Stage.BASELINE && !exchanged) {
      enter(Stage.OVER, now);
    } else if (here == Outcome.PASSED
        || (stage == Stage.FAULT && (there == Outcome.FAILED || impossible))) {
      onPassed(now);
    } else if (here == Outcome.FAILED && stage == Stage.FAULT) {
      passingSinceNanos = ClockReading.NEVER;
    } else if (there == Outcome.FAILED && stage == Stage.COMPARING) {
      failedAlone = 0;
      if (++failedTogether >= peerCount) {
        enter(Stage.RESTING, now);
      }
    } else if (here == Outcome.FAILED && there == Outcome.PASSED && stage == Stage.COMPARING) {
      witness = asked;
      if (++failedAlone >= PROVING_ROUNDS) {
        enter(Stage.FAULT, now);
      }
    }
    boolean hasEvidence = stage == Stage.COMPARING && failedAlone > 0;
    if (here != Outcome.PASSED && there != Outcome.PASSED && !exchanged && !hasEvidence) {
      turn++;
    }
    underWay = exchanged || (stage == Stage.COMPARING && !impossible);
  }

  /** Adds a round in which this director's own result is late. */
  void onTimeout() {
    forgetPeer();
    underWay = false;
  }

  /** A probe that is merely late, or lacks the peer's address, still names its own address. */
  private static boolean isImpossible(Result result) {
    return result.outcome() == Outcome.UNKNOWN && result.addresses().isEmpty();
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
    boolean hasBegun = stage == Stage.COMPARING && askedNanos != Long.MIN_VALUE;
    if (hasBegun && now - sinceNanos >= MAX_COMPARISON_NANOS) {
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
