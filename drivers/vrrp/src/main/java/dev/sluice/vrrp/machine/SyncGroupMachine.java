package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.List;

/**
 * Instances that move together, as keepalived's {@code vrrp_sync_group}.
 *
 * <pre>
 * a member's timer expired, every other wants MASTER too ... all are promoted
 * a member's timer expired, another does not ............... nothing (it remembers its wish)
 * a member went from MASTER to BACKUP ...................... the others follow, without priority 0
 * a member has a fault of its own .......................... the others get a fault (MASTER: prio 0)
 * no member has a fault any more ........................... the others' fault is cleared
 * a member's master said that it leaves .................... the others' timers end with skew: on
 *                                                            a dead link nobody can say it
 * a member heard a lower advert ............................ the others announce again
 * a member that has joined follows another master .......... the others follow, with priority 0
 * </pre>
 *
 * The group's state: FAULT if any member is, MASTER if all are, INIT if any is, else BACKUP. It
 * begins with its first member, and is never INIT again. While some are MASTER and a new member
 * waits for its turn, the state is what it was: the others' addresses have not moved.
 */
public final class SyncGroupMachine {
  private SyncGroupMachine() {}

  /**
   * A member as the group knows it.
   *
   * @param groupFaults those that others have passed on to it
   */
  public record Member(
      String name,
      VrrpState state,
      boolean wantsMaster,
      boolean ownFault,
      List<FaultReason> groupFaults) {}

  /** Something a member did. */
  public sealed interface Trigger {
    /** The member's timer expired. */
    record MasterWanted(String by) implements Trigger {}

    /** The member went from MASTER to BACKUP. */
    record LeftMaster(String by) implements Trigger {}

    /** A fault of the member's own came or went. */
    record FaultsMoved(String by) implements Trigger {}

    /** The master that the member follows said that it leaves. */
    record MasterReleased(String by) implements Trigger {}

    /** The member is MASTER and heard a lower-priority advert. */
    record LowerPriorityHeard(String by) implements Trigger {}

    /** The member is BACKUP of a living master, and other members are MASTER. */
    record Follows(String by) implements Trigger {}
  }

  /** An event for a member. */
  public record Directive(String member, MachineEvent event) {}

  /** The actions of the members, in this order. */
  public static List<Directive> on(List<Member> members, Trigger trigger) {
    List<Directive> out = new ArrayList<>();
    switch (trigger) {
      case Trigger.MasterWanted(String by) -> {
        boolean all = members.stream().allMatch(m -> m.name().equals(by) || m.wantsMaster());
        if (all) {
          out.add(new Directive(by, new MachineEvent.Promoted()));
          for (Member member : members) {
            if (!member.name().equals(by) && member.state() == VrrpState.BACKUP) {
              out.add(new Directive(member.name(), new MachineEvent.Promoted()));
            }
          }
        }
      }
      case Trigger.LeftMaster(String by) -> {
        for (Member member : members) {
          if (!member.name().equals(by) && member.state() == VrrpState.MASTER) {
            out.add(
                new Directive(
                    member.name(),
                    new MachineEvent.Demoted("sync group member " + by + " left MASTER")));
          }
        }
      }
      case Trigger.Follows(String by) -> {
        for (Member member : members) {
          if (!member.name().equals(by) && member.state() == VrrpState.MASTER) {
            out.add(
                new Directive(
                    member.name(),
                    new MachineEvent.Demoted(
                        "sync group member " + by + " follows another master", true)));
          }
        }
      }
      case Trigger.FaultsMoved _ -> faults(members, out);
      case Trigger.MasterReleased(String by) -> {
        for (Member member : members) {
          if (!member.name().equals(by) && member.state() == VrrpState.BACKUP) {
            out.add(new Directive(member.name(), new MachineEvent.ReleasedElsewhere()));
          }
        }
      }
      case Trigger.LowerPriorityHeard(String by) -> {
        for (Member member : members) {
          if (!member.name().equals(by) && member.state() == VrrpState.MASTER) {
            out.add(new Directive(member.name(), new MachineEvent.LowerPriorityElsewhere()));
          }
        }
      }
    }
    return List.copyOf(out);
  }

  private static void faults(List<Member> members, List<Directive> out) {
    // Each member has the first other one to blame; a thousand may recover one by one.
    Member first = null;
    Member second = null;
    for (Member member : members) {
      if (member.ownFault()) {
        if (first != null) {
          second = member;
          break;
        }
        first = member;
      }
    }
    for (Member member : members) {
      Member culprit = member.equals(first) ? second : first;
      if (culprit == null) {
        for (FaultReason reason : member.groupFaults()) {
          out.add(new Directive(member.name(), new MachineEvent.FaultCleared(reason)));
        }
      } else if (member.groupFaults().isEmpty()) {
        out.add(
            new Directive(
                member.name(),
                new MachineEvent.FaultRaised(
                    new FaultReason(FaultReason.Kind.SYNC_GROUP, culprit.name()))));
      }
    }
  }

  /** The group's state, which was {@code before}. */
  public static VrrpState state(List<Member> members, VrrpState before) {
    boolean allMaster = !members.isEmpty();
    boolean anyMaster = false;
    boolean init = false;
    for (Member member : members) {
      if (member.state() == VrrpState.FAULT) {
        return VrrpState.FAULT;
      }
      allMaster &= member.state() == VrrpState.MASTER;
      anyMaster |= member.state() == VrrpState.MASTER;
      init |= member.state() == VrrpState.INIT;
    }
    if (allMaster) {
      return VrrpState.MASTER;
    }
    if (anyMaster) {
      return before;
    }
    return init ? VrrpState.INIT : VrrpState.BACKUP;
  }
}
