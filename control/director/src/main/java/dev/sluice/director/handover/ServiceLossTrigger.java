package dev.sluice.director.handover;

import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.sync.PeerReport.Quorums;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a VRRP master that is failing its clients should try to step down, that is, to hand
 * its VIPs to a backup. The master fails its clients if it cannot forward an address, or has lost a
 * quorum of healthy servers ({@code track_quorum}) that a peer still has.
 *
 * <p>What a comparison with a peer has proved counts at once, such as a lost quorum, and any other
 * forwarding fault after a grace period. In an <em>attempt</em>, {@link StepDownPolicy} asks the
 * backups for their health reports and evaluates them. The trigger remembers which backups an
 * attempt has evaluated, and skips each of them until the retry interval has passed. {@link
 * StepDownPolicy} owns it and calls it on the core thread.
 */
final class ServiceLossTrigger {
  /** When the grace period ends, for each address that cannot be forwarded. */
  private final Map<InetAddress, Long> graceEndsAt = new HashMap<>();

  private boolean quorumLost;
  private long nowNanos;
  private boolean due;

  /**
   * The time until which each candidate is skipped. Other groups and other backups are not
   * affected.
   */
  private final Map<Candidate, Long> retryAt = new HashMap<>();

  /** The candidates that the current attempt has evaluated. */
  private final Set<Candidate> evaluated = new HashSet<>();

  /**
   * A backup as the successor for one group. Its quorums are part of the key, so that a backup
   * whose quorums change is evaluated again at once.
   */
  private record Candidate(List<String> instances, InetAddress backup, @Nullable Quorums quorums) {
    static Candidate of(VrrpFailoverGroup group, Peer backup) {
      return new Candidate(group.names(), backup.address(), QuorumTracker.reportOf(backup));
    }
  }

  void update(
      boolean quorumLost,
      Set<InetAddress> unforwarded,
      Predicate<InetAddress> isProved,
      ClockReading now) {
    this.quorumLost = quorumLost;
    nowNanos = now.nanos();
    graceEndsAt.keySet().retainAll(unforwarded);
    for (InetAddress address : unforwarded) {
      graceEndsAt.computeIfAbsent(
          address,
          _ -> nowNanos + (isProved.test(address) ? 0 : StepDownPolicy.GRACE_PERIOD_NANOS));
    }
  }

  /**
   * Decides whether this reason counts in the next attempt, and starts the backoff of the
   * candidates that the previous attempt evaluated.
   *
   * @param backoffEndsAt the time at which those candidates may be evaluated again
   */
  void prepareAttempt(long backoffEndsAt, ClockReading now) {
    evaluated.forEach(candidate -> retryAt.put(candidate, backoffEndsAt));
    evaluated.clear();
    retryAt.values().removeIf(end -> now.nanos() >= end || !isPresent());
    due = hasPersisted(now);
  }

  /**
   * Forgets the evaluated candidates, because an attempt is evaluated again whenever a report
   * arrives.
   */
  void onEvaluationStarted() {
    evaluated.clear();
  }

  void onEvaluated(VrrpFailoverGroup group, Peer backup) {
    evaluated.add(Candidate.of(group, backup));
  }

  /** Returns whether the fault exists, even if it is still within its grace period. */
  boolean isPresent() {
    return quorumLost || !graceEndsAt.isEmpty();
  }

  /** Returns whether the fault has outlasted its grace period. */
  boolean hasPersisted(ClockReading now) {
    return quorumLost || graceEndsAt.values().stream().anyMatch(end -> now.nanos() >= end);
  }

  /** Returns whether a forwarding fault of this group has outlasted its grace period. */
  boolean hasPersisted(VrrpFailoverGroup group) {
    return group.addresses().stream()
        .anyMatch(address -> nowNanos >= graceEndsAt.getOrDefault(address, ClockReading.NEVER));
  }

  /** Returns whether this reason counts in the current attempt. */
  boolean isDue() {
    return due;
  }

  boolean isBackingOff(VrrpFailoverGroup group, Peer backup) {
    return retryAt.containsKey(Candidate.of(group, backup));
  }
}
