package dev.sluice.director.handover;

import dev.sluice.api.problem.Subject;
import java.net.InetAddress;
import java.util.Set;

/** Clients that a peer serves, and that this director would take without an order. */
sealed interface Claim {
  InetAddress peer();

  Set<InetAddress> addresses();

  Subject subject();

  /**
   * Of a VRRP backup with the higher priority.
   *
   * @param lowered a tracker has lowered the master, so only the ability to forward counts
   */
  record Preemption(InetAddress peer, Group group, boolean lowered) implements Claim {
    @Override
    public Set<InetAddress> addresses() {
      return group.addresses();
    }

    @Override
    public Subject subject() {
      return Subject.of(Subject.Kind.INSTANCE, group.first().name());
    }
  }

  /** Of an address that the peer announces already. */
  record Announcement(InetAddress peer, InetAddress address) implements Claim {
    @Override
    public Set<InetAddress> addresses() {
      return Set.of(address);
    }

    @Override
    public Subject subject() {
      return Subject.address(address);
    }
  }
}
