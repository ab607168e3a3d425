package dev.sluice.director.handover;

import dev.sluice.director.election.QuorumTracking;
import dev.sluice.director.port.Moment;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says when a master tries to give its addresses to a backup that is better off: it cannot forward,
 * has lost a tracked quorum, or has won a split without a test.
 */
final class GiveWay {
  /** A refused table is applied again each second, which may mend it. */
  private static final long PATIENCE_NANOS = 2 * Moment.SECOND;

  private static final long RETRY_NANOS = 5 * Moment.SECOND;

  /** Directors notice a dead gateway when their ARP entries expire, up to 45 s apart. */
  private static final long GATEWAY_NANOS = 50 * Moment.SECOND;

  /** Only their services show whether two directors have the same obstacle. */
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
  private boolean offers;

  /** Until when each offer is not tried again. Another group or backup does not wait for that. */
  private final Map<Offer, Long> pausedUntil = new HashMap<>();

  /** Those that the present attempt has judged. */
  private final Set<Offer> judged = new HashSet<>();

  private record Offer(List<String> instances, InetAddress backup) {}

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
    compareAt = timer(compareAt, obstructed, time.nanos() + PATIENCE_NANOS);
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
    return masters()
        .flatMap(group -> Stream.ofNullable(rival(group)))
        .allMatch(peer -> inquiry.awaitAnswer(peer).isComplete());
  }

  /** An attempt has ended. */
  void tried(Moment time) {

    compareAt = time.nanos() + COMPARE_AGAIN_NANOS;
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
    for (Group group : masters().toList()) {
      Peer backup = backup(group);
      Peer rival = rival(group);
      if (backup != null
          && (inquiry.servesMore(group, backup)
              || (isBarred(group)
                  && inquiry.compare(null, backup, group.addresses()).refusal() == null))) {
        groups.add(group);
        successors.add(backup.address());
      } else if (offers && hasNothingToLose(group)) {
        // Without sync, the offer itself finds out whether a backup lives.
        groups.add(group);
      } else if (backup != null && !patient && isBarred(group) && forwardsNothing(group)) {
        // A stalled backup neither answers nor prepares, but its VRRP and its plane go on.
        groups.add(group);
      } else if (rival != null && isBetter(rival, group, inquiry)) {
        groups.add(group);
        successors.add(rival.address());
        group.names().forEach(name -> held.put(name, rival.label() + " serves more"));
      }
    }
    if (offers && !groups.isEmpty()) {
      offerAt = time.nanos() + offerPause;
      offerPause *= 2;
    }
    now.instances().holdBackAfterGivingWay(held);
    judged.clear();
    for (Group group : masters().toList()) {
      Peer backup = backup(group);
      // A backup that has had no time to answer is asked again at once.
      if (backup != null && (groups.contains(group) || inquiry.awaitAnswer(backup).isComplete())) {
        judged.add(new Offer(group.names(), backup.address()));
      }
    }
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

  private boolean isBetter(Peer rival, Group group, Inquiry inquiry) {
    return (untested && inquiry.hasMoreServices(group, rival))
        || (isObstructed(group)
            && inquiry.servesMore(group, rival)
            && !inquiry.compareForwarding(rival, group.addresses()).losses().isEmpty());
  }

  /** The address owner has to be MASTER (RFC 9568 6.4.1). */
  private Stream<Group> masters() {
    return now.groups().stream()
        .filter(Group::hasMaster)
        .filter(group -> group.members().stream().noneMatch(i -> i.priority() == 255));
  }

  private boolean isBarred(Group group) {
    return group.members().stream().anyMatch(i -> now.instances().unforwarded(i) != null)
        && (blamesGateway || isObstructed(group));
  }

  /** A dead gateway is no reason: the backup is likely to miss it, too. */
  private boolean hasNothingToLose(Group group) {
    return isBarred(group) && isObstructed(group) && forwardsNothing(group);
  }

  /** Whether this director forwards no service of a group, so that a move can cost no client. */
  private boolean forwardsNothing(Group group) {
    Set<InetAddress> addresses = group.addresses();
    AddressServices finder = now.readiness().finder();
    return now.services().table().services().stream()
        .filter(service -> finder.isFor(service.key(), addresses))
        .allMatch(service -> now.survey().failsClients(service.key()));
  }

  /** Whether it cannot forward an address, for another reason than a dead gateway. */
  private boolean isObstructed(Group group) {
    return group.addresses().stream()
        .filter(now.readiness().unforwarded()::containsKey)
        .anyMatch(address -> !now.readiness().deadGateways().containsKey(address));
  }

  /** The backup that would take over, if only its services can show that it is better off. */
  private @Nullable Peer rival(Group group) {
    return (untested || (compares && isObstructed(group) && !isBarred(group)))
            && SuccessorChoice.of(group.routers(), now.peers().all(), null)
                instanceof SuccessorChoice.Successor(Peer peer, List<Peer> _)
            && !DirectorRules.isDrained(peer)
            && !isLowered(peer, group)
        ? peer
        : null;
  }

  private static boolean isLowered(Peer peer, Group group) {
    return Objects.requireNonNull(peer.summary()).routers().stream()
        .filter(theirs -> theirs.priority() < theirs.fullPriority())
        .anyMatch(theirs -> group.routers().stream().anyMatch(theirs::isSame));
  }

  /** The backup that would take over, if by its last report it is better off; else null. */
  private @Nullable Peer backup(Group group) {
    QuorumTracking quorums = now.instances().quorums();
    boolean barred = isBarred(group);
    Peer next =
        retries && (barred || quorums.isOutdone())
            ? SwitchoverRules.ableBackup(group, now.peers())
            : null;
    return next != null
            && !pausedUntil.containsKey(new Offer(group.names(), next.address()))
            && (barred || quorums.isOutdone(next.address(), group.addresses()))
        ? next
        : null;
  }
}
