package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.List;

/**
 * The rules of a sync group, a set of instances that change state together, like keepalived's
 * {@code vrrp_sync_group}. The rules are pure functions, which {@link SyncGroupState} and {@link
 * VrrpRouter} call with the members' current states.
 *
 * <p>{@link #on} turns something that one member did into events for the members:
 *
 * <ul>
 *   <li>A member's timer expires. If all other members also want to be MASTER, all are promoted.
 *       Otherwise the member remembers that it is ready, and waits.
 *   <li>A member goes from MASTER to BACKUP. The others follow, without sending priority 0.
 *   <li>A member gets a fault of its own. The others get a fault too, and send priority 0 if they
 *       are MASTER. Their fault is cleared when no member has a fault of its own any longer.
 *   <li>A member's master resigns. The others' timers expire after the skew, because no priority 0
 *       can arrive on a link that is dead.
 *   <li>A member receives an advert with a lower priority. The others repeat their gratuitous ARP.
 *   <li>A member that has joined the group follows another master. The others become BACKUP, and
 *       send priority 0.
 * </ul>
 *
 * <p>The state of the group is FAULT if any member is in FAULT, MASTER if all are MASTER, INIT if
 * any is in INIT, and otherwise BACKUP. While some members are MASTER and a new member is not yet,
 * the group keeps its previous state, because the others' addresses have not moved. The router
 * starts a group with its first member, and never returns it to INIT.
 */
public final class SyncGroupMachine {
  private SyncGroupMachine() {}

  /**
   * The state of one member, as far as the group's rules need it.
   *
   * @param wantsMaster whether the member is MASTER, or its timer has expired
   * @param groupFaults the faults that the group has passed on to this member from other members
   */
  public record Member(
      String name,
      VrrpState state,
      boolean wantsMaster,
      boolean hasOwnFault,
      List<FaultReason> groupFaults) {}

  /**
   * Something that happened to one member and concerns the whole group. {@code origin} is that
   * member's name.
   */
  public sealed interface Trigger {
    /** The member's Master_Down_Timer has expired, so it is ready to become MASTER. */
    record MasterWanted(String origin) implements Trigger {}

    /** The member went from MASTER to BACKUP. */
    record LeftMaster(String origin) implements Trigger {}

    /** A fault of the member itself has appeared or disappeared. */
    record FaultsChanged(String origin) implements Trigger {}

    /** The member's master has resigned with priority 0. */
    record MasterResigned(String origin) implements Trigger {}

    /** The member is MASTER and has received an advert with a lower priority. */
    record LowerPrioritySeen(String origin) implements Trigger {}

    /** The member is BACKUP and follows a live master, while other members are MASTER. */
    record FollowsOtherMaster(String origin) implements Trigger {}
  }

  /** An event that the group sends to one of its members. */
  public record Directive(String member, VrrpMachineEvent event) {}

  /**
   * Returns the events that a trigger causes for the members, in the order in which they must be
   * delivered.
   */
  public static List<Directive> on(List<Member> members, Trigger trigger) {
    List<Directive> out = new ArrayList<>();
    switch (trigger) {
      case Trigger.MasterWanted(String origin) -> {
        boolean allReady =
            members.stream().allMatch(m -> m.name().equals(origin) || m.wantsMaster());
        if (allReady) {
          out.add(new Directive(origin, new VrrpMachineEvent.Promoted()));
          for (Member member : members) {
            if (!member.name().equals(origin) && member.state() == VrrpState.BACKUP) {
              out.add(new Directive(member.name(), new VrrpMachineEvent.Promoted()));
            }
          }
        }
      }
      case Trigger.LeftMaster(String origin) -> {
        for (Member member : members) {
          if (!member.name().equals(origin) && member.state() == VrrpState.MASTER) {
            out.add(
                new Directive(
                    member.name(),
                    new VrrpMachineEvent.Demoted("sync group member " + origin + " left MASTER")));
          }
        }
      }
      case Trigger.FollowsOtherMaster(String origin) -> {
        for (Member member : members) {
          if (!member.name().equals(origin) && member.state() == VrrpState.MASTER) {
            out.add(
                new Directive(
                    member.name(),
                    new VrrpMachineEvent.Demoted(
                        "sync group member " + origin + " follows another master", true)));
          }
        }
      }
      case Trigger.FaultsChanged _ -> propagateFaults(members, out);
      case Trigger.MasterResigned(String origin) -> {
        for (Member member : members) {
          if (!member.name().equals(origin) && member.state() == VrrpState.BACKUP) {
            out.add(new Directive(member.name(), new VrrpMachineEvent.GroupMasterResigned()));
          }
        }
      }
      case Trigger.LowerPrioritySeen(String origin) -> {
        for (Member member : members) {
          if (!member.name().equals(origin) && member.state() == VrrpState.MASTER) {
            out.add(new Directive(member.name(), new VrrpMachineEvent.GroupSawLowerPriority()));
          }
        }
      }
    }
    return List.copyOf(out);
  }

  private static void propagateFaults(List<Member> members, List<Directive> out) {
    // Each member's fault names the first other member that has a fault of its own, so the first
    // two suffice. This keeps the work linear, as a thousand members may recover one by one.
    Member firstFaulty = null;
    Member secondFaulty = null;
    for (Member member : members) {
      if (member.hasOwnFault()) {
        if (firstFaulty != null) {
          secondFaulty = member;
          break;
        }
        firstFaulty = member;
      }
    }
    for (Member member : members) {
      Member culprit = member.equals(firstFaulty) ? secondFaulty : firstFaulty;
      if (culprit == null) {
        for (FaultReason reason : member.groupFaults()) {
          out.add(new Directive(member.name(), new VrrpMachineEvent.FaultCleared(reason)));
        }
      } else if (member.groupFaults().isEmpty()) {
        out.add(
            new Directive(
                member.name(),
                new VrrpMachineEvent.FaultRaised(
                    new FaultReason(FaultReason.Kind.SYNC_GROUP, culprit.name()))));
      }
    }
  }

  /** Computes the group's state from its members. {@code before} is its previous state. */
  public static VrrpState state(List<Member> members, VrrpState before) {
    boolean allMaster = !members.isEmpty();
    boolean anyMaster = false;
    boolean anyInit = false;
    for (Member member : members) {
      if (member.state() == VrrpState.FAULT) {
        return VrrpState.FAULT;
      }
      allMaster &= member.state() == VrrpState.MASTER;
      anyMaster |= member.state() == VrrpState.MASTER;
      anyInit |= member.state() == VrrpState.INIT;
    }
    if (allMaster) {
      return VrrpState.MASTER;
    }
    if (anyMaster) {
      return before;
    }
    return anyInit ? VrrpState.INIT : VrrpState.BACKUP;
  }
}
