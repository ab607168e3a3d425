package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * Whether this director serves an address now, and why. The plane, {@code ha_suspend} and {@code
 * why} all use this.
 */
public enum Serving implements OpenEnum {
  /**
   * The service is found by firewall mark, and its clients may come here. If its {@code match}
   * lines name only addresses of which another director is master, it is {@link #STANDBY}.
   */
  BY_MARK(/* forwards= */ true, /* here= */ true),
  /** A VRRP instance with the address is MASTER here. */
  MASTER(/* forwards= */ true, /* here= */ true),
  /** A device other than the loopback holds the address. */
  HELD(/* forwards= */ true, /* here= */ true),
  /** No instance has it, and the kernel takes its packets for this machine's own. */
  LOCAL(/* forwards= */ true, /* here= */ false),
  /**
   * An instance has it and is not MASTER, and the address is not here as a server's, or the plane
   * can tell the other directors' packets from those of clients. A client's packet for it means
   * that this director is taking over, or that the sender does not know the new master yet: it is
   * forwarded, because the kernel's stack would reset its connection.
   */
  STANDBY(/* forwards= */ true, /* here= */ false),
  /**
   * An instance has it and is not MASTER, and the address is on the loopback, as on a real server:
   * packets from another director must not go round in a circle. It is also the state with a
   * virtual MAC, whose frames a switch may flood: there the plane asks the kernel's routing for
   * each packet, and so forwards from the moment of a takeover.
   */
  ELSEWHERE(/* forwards= */ false, /* here= */ false),
  /**
   * It is an address of {@code announce} that is not announced. Its packets are forwarded: routers
   * may not know yet, and must find the service there the moment they hear of it.
   */
  WITHDRAWN(/* forwards= */ true, /* here= */ false),
  /** Neither instance nor device has it; it may appear at any moment. */
  ABSENT(/* forwards= */ false, /* here= */ false),
  /**
   * Neither instance nor device has it, and the machine has no route to it, so its packets end
   * here.
   */
  UNROUTED(/* forwards= */ false, /* here= */ false),
  /** The machine's addresses have not been read yet. */
  UNKNOWN(/* forwards= */ true, /* here= */ false),

  UNRECOGNIZED(/* forwards= */ true, /* here= */ false);

  private final boolean forwards;
  private final boolean here;

  Serving(boolean forwards, boolean here) {
    this.forwards = forwards;
    this.here = here;
  }

  /** Whether packets to it are forwarded. */
  public boolean forwards() {
    return forwards;
  }

  /** Whether clients come to this director. */
  public boolean isHere() {
    return here;
  }
}
