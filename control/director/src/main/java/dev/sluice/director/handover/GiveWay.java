package dev.sluice.director.handover;

import dev.sluice.director.election.QuorumTracking;
import dev.sluice.director.port.Moment;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says when a master that cannot forward, or has lost a tracked quorum, tries to give its addresses
 * to a backup that is better off.
 */
final class GiveWay {
  /** A refused table is applied again each second, which may mend it. */
  private static final long PATIENCE_NANOS = 2 * Moment.SECOND;

  private static final long RETRY_NANOS = 5 * Moment.SECOND;

  private final Situation now;
  private long dueAt = Moment.NEVER;

  GiveWay(Situation now) {
    this.now = now;
  }

  /** Whether an attempt begins now. */
  boolean isDue(Moment time) {
    boolean outdone = now.instances().quorums().isOutdone();
    if (!outdone && !now.instances().anyBarred()) {
      dueAt = Moment.NEVER;
    } else if (dueAt == Moment.NEVER) {
      dueAt = time.nanos() + (outdone ? 0 : PATIENCE_NANOS);
    }
    return time.nanos() >= dueAt && masters().anyMatch(group -> backup(group) != null);
  }

  /** An attempt has ended. */
  void tried(Moment time) {
    dueAt = time.nanos() + RETRY_NANOS;
  }

  /** The plan for all groups that a backup would serve better; null: there is none, or not yet. */
  @Nullable Plan judge(Inquiry inquiry) {
    List<Group> groups = new ArrayList<>();
    Set<InetAddress> successors = new LinkedHashSet<>();
    masters()
        .forEach(group -> {
          SyncSnapshot.Peer backup = backup(group);
          if (backup != null
              && (inquiry.servesMore(group, backup)
                  || (isBarred(group)
                      && inquiry.compare(null, backup, group.addresses()).refusal() == null))) {
            groups.add(group);
            successors.add(backup.address());
          }
        });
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

  /** The address owner has to be MASTER (RFC 9568 6.4.1). */
  private Stream<Group> masters() {
    return now.groups().stream()
        .filter(Group::hasMaster)
        .filter(group -> group.members().stream().noneMatch(i -> i.priority() == 255));
  }

  private boolean isBarred(Group group) {
    return group.members().stream().anyMatch(i -> now.instances().unforwarded(i) != null);
  }

  /** The backup that would take over, if by its last report it is better off; else null. */
  private SyncSnapshot.@Nullable Peer backup(Group group) {
    QuorumTracking quorums = now.instances().quorums();
    boolean barred = isBarred(group);
    SyncSnapshot.Peer next =
        barred || quorums.isOutdone() ? SwitchoverRules.ableBackup(group, now.peers()) : null;
    return next != null && (barred || quorums.isOutdone(next.address(), group.addresses()))
        ? next
        : null;
  }
}
