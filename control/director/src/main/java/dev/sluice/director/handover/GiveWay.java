package dev.sluice.director.handover;

import dev.sluice.director.election.QuorumTracking;
import dev.sluice.director.port.Moment;
import dev.sluice.sync.PeerReport.Quorums;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says when a master tries to give its addresses to a backup that is better off: it cannot forward,
 * has lost a tracked quorum, or has won without a test: in a split, or with an old file.
 */
final class GiveWay {
  /** A refused table is applied again each second, which may mend it. */
  private static final long PATIENCE_NANOS = 2 * Moment.SECOND;

  /** Each attempt has the backup send all its services, and each offer disturbs the election. */
  private static final long RETRY_NANOS = 5 * Moment.SECOND;

  /** Without sync, only an offer finds a backup that has come back. */
  private static final long LONGEST_PAUSE_NANOS = 60 * Moment.SECOND;

  /** Directors notice a dead gateway when their ARP entries expire, up to 45 s apart. */
  private static final long GATEWAY_NANOS = 50 * Moment.SECOND;

  /** Only a new answer shows that a backup with the same obstacle forwards more by now. */
  private static final long COMPARE_AGAIN_NANOS = 30 * Moment.SECOND;

  private final Situation now;
  private final HealedSplit split;
  private long dueAt = Moment.NEVER;
  private long compareAt = Moment.NEVER;
  private long gatewayAt = Moment.NEVER;
  private long heldUntil;

  /** Without sync. The pause doubles, as two directors with the same fault take turns. */
  private long offerAt;

  private long offerPause = RETRY_NANOS;

  // The reasons that count in the present attempt.
  private boolean retries;
  private boolean compares;
  private boolean blamesGateway;
  private boolean untested;
  private boolean outdated;
  private boolean offers;

  /** Until when each offer is not tried again. Another group or backup does not wait for that. */
  private final Map<Offer, Long> pausedUntil = new HashMap<>();

  /** Those that the present attempt has judged. */
  private final Set<Offer> judged = new HashSet<>();

  /** {@code quorums}: a backup whose quorums have changed is asked again at once. */
  private record Offer(List<String> instances, InetAddress backup, @Nullable Quorums quorums) {
    static Offer of(Group group, Peer backup) {
      return new Offer(group.names(), backup.address(), QuorumTracking.reportOf(backup));
    }
  }

  GiveWay(Situation now) {
    this.now = now;
    this.split = new HealedSplit(now);
  }

  /** Follows the reasons to give way; before each other call of a round. */
  void observe(Moment time) {
    boolean outdone = now.instances().quorums().isOutdone();
    boolean barred = now.instances().anyBarred();
    boolean obstructed = !now.readiness().unforwarded().isEmpty();
    dueAt = timer(dueAt, outdone || barred, time.nanos() + (outdone ? 0 : PATIENCE_NANOS));
    outdated = now.revisions().wasFoundOutdated();
    compareAt = timer(compareAt, obstructed || outdated, time.nanos() + PATIENCE_NANOS);
    gatewayAt = timer(gatewayAt, barred, time.nanos() + GATEWAY_NANOS);
    blamesGateway = time.nanos() >= gatewayAt;
    untested = split.isUntested(time);
    if (dueAt == Moment.NEVER) {
      offerAt = 0;
      offerPause = RETRY_NANOS;
    }
  }

  private static long timer(long at, boolean runs, long first) {
    return runs ? (at == Moment.NEVER ? first : at) : Moment.NEVER;
  }

  /** Whether an attempt begins now. */
  boolean isDue(Moment time) {
    if (time.nanos() >= heldUntil) {
      now.instances().holdBackAfterGivingWay(Map.of());
    }
    judged.forEach(offer -> pausedUntil.put(offer, heldUntil));
    judged.clear();
    pausedUntil.values().removeIf(end -> time.nanos() >= end || dueAt == Moment.NEVER);
    retries = time.nanos() >= dueAt;
    compares = time.nanos() >= compareAt;
    offers =
        retries
            && !now.peers().runs()
            && time.nanos() >= offerAt
            && masters().anyMatch(this::hasNothingToLose);
    return offers
        || ((retries || compares || untested)
            && masters().anyMatch(group -> backup(group) != null || rival(group) != null));
  }

  /** Whether clients fail here until the next attempt, so that no order may wait for a provider. */
  boolean isUrgent(Moment time) {
    return time.nanos() >= dueAt && isDue(time);
  }

  /** Whether an attempt that has found no plan may still find one. */
  boolean awaits(Inquiry inquiry) {
    return retries || !areRivalsHeard(inquiry);
  }

  private boolean areRivalsHeard(Inquiry inquiry) {
    return masters().flatMap(group -> Stream.ofNullable(rival(group))).noneMatch(inquiry::awaits);
  }

  /** An attempt has ended. */
  void tried(Moment time) {
    compareAt = time.nanos() + (outdated ? RETRY_NANOS : COMPARE_AGAIN_NANOS);
    heldUntil = time.nanos() + RETRY_NANOS;
  }

  /**
   * The plan for all groups that a backup would serve better; null: there is none, or not yet.
   *
   * @param patient whether the peers still have time to answer
   */
  @Nullable Plan judge(Inquiry inquiry, boolean patient, Moment time) {
    List<Group> groups = new ArrayList<>();
    Set<InetAddress> successors = new LinkedHashSet<>();
    Map<String, String> held = new HashMap<>();
    judged.clear();
    for (Group group : masters().toList()) {
      Peer backup = backup(group);
      Peer rival = rival(group);
      if (backup != null && isRelievedBy(backup, group, inquiry, patient)) {
        groups.add(group);
        // A stalled backup neither answers nor prepares, but its VRRP and its plane go on.
        if (!inquiry.awaits(backup)) {
          successors.add(backup.address());
        }
      } else if (offers && hasNothingToLose(group)) {
        // Without sync, the offer itself finds out whether a backup lives.
        groups.add(group);
      } else if (rival != null && isOutdoneBy(rival, group, inquiry)) {
        groups.add(group);
        successors.add(rival.address());
        group.names().forEach(name -> held.put(name, rival.label() + " serves more"));
      }
      // A backup that has had no time to answer is asked again at once.
      if (backup != null && (groups.contains(group) || !inquiry.awaits(backup))) {
        judged.add(Offer.of(group, backup));
      }
    }
    if (offers && !groups.isEmpty()) {
      offerAt = time.nanos() + offerPause;
      offerPause = Math.min(2 * offerPause, LONGEST_PAUSE_NANOS);
    }
    now.instances().holdBackAfterGivingWay(held);
    if (untested && areRivalsHeard(inquiry)) {
      split.onTested();
    }
    return groups.isEmpty()
        ? null
        : new Plan(
            Plan.Direction.GIVE_WAY,
            new Plan.Followers(List.copyOf(successors), false),
            groups,
            groups,
            new Plan.NoDrain(),
            null,
            List.of());
  }

  /** Only a master that forwards nothing stops waiting for the backup's report. */
  private boolean isRelievedBy(Peer backup, Group group, Inquiry inquiry, boolean patient) {
    MoveRule rule = isBarred(group) ? MoveRule.CANNOT_FORWARD : MoveRule.LOST_QUORUM;
    return rule.allows(inquiry.compare(null, backup, group), patient || !forwardsNothing(group));
  }

  private boolean isOutdoneBy(Peer rival, Group group, Inquiry inquiry) {
    Comparison found = inquiry.compare(null, rival, group);
    return (untested && MoveRule.HEALED_SPLIT.allows(found, true))
        || (outdated && MoveRule.OUTDATED.allows(found, true))
        || (isObstructed(group) && MoveRule.SHARED_FAULT.allows(found, true));
  }

  /** Whether a move can cost no client. An older table or plane may still serve them. */
  private boolean forwardsNothing(Group group) {
    return now.services().table().services().stream()
        .map(service -> service.key())
        .filter(now.servicesOf(group.addresses()))
        .allMatch(now.survey()::failsClients);
  }

  private Stream<Group> masters() {
    return now.groups().stream().filter(group -> group.hasMaster() && !group.hasOwner());
  }

  private boolean isBarred(Group group) {
    return now.cannotForward(group) && (blamesGateway || isObstructed(group));
  }

  /** A dead gateway is no reason: the backup is likely to miss it, too. */
  private boolean hasNothingToLose(Group group) {
    return isBarred(group) && isObstructed(group) && forwardsNothing(group);
  }

  /** Whether it cannot forward an address, for another reason than a dead gateway. */
  private boolean isObstructed(Group group) {
    return group.addresses().stream()
        .filter(now.readiness().unforwarded()::containsKey)
        .anyMatch(address -> !now.readiness().deadGateways().containsKey(address));
  }

  /** The backup that would take over, if only its services can show that it is better off. */
  private @Nullable Peer rival(Group group) {
    boolean compared =
        untested || (compares && (outdated || (isObstructed(group) && !isBarred(group))));
    return compared ? now.successor(group) : null;
  }

  /** The backup that would take over, if by its last report it is better off; else null. */
  private @Nullable Peer backup(Group group) {
    QuorumTracking quorums = now.instances().quorums();
    boolean barred = isBarred(group);
    Peer next = retries && (barred || quorums.isOutdone()) ? now.ableSuccessor(group) : null;
    return next != null
            && !pausedUntil.containsKey(Offer.of(group, next))
            && (barred || quorums.isOutdone(next.address(), group.addresses()))
        ? next
        : null;
  }
}
