package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * Whether this director currently serves a virtual address, and why. Each constant answers two
 * questions: whether the data plane forwards packets for the address ({@link #forwards}), and
 * whether clients are meant to come to this director ({@link #isHere}). The data plane, {@code
 * ha_suspend} and {@code sluice why} all use this value.
 */
public enum Serving implements OpenEnum {
  /**
   * The service is found by firewall mark, and its clients may come here. If its {@code match}
   * lines name only addresses of which another director is master, it is {@link #STANDBY}.
   */
  BY_MARK(/* forwards= */ true, /* here= */ true),
  /** A VRRP instance with the address is MASTER here. */
  MASTER(/* forwards= */ true, /* here= */ true),
  /** An interface other than the loopback has the address. */
  HELD(/* forwards= */ true, /* here= */ true),
  /** No VRRP instance has the address, and the kernel treats it as local to this host. */
  LOCAL(/* forwards= */ true, /* here= */ false),
  /**
   * A VRRP instance has the address and is not MASTER. Either this host does not also have the
   * address as a real server, or the data plane can distinguish packets that other directors
   * forward from those of clients. A client's packet then means that this director is taking over,
   * or that the sender does not know the new master yet. The packet is forwarded, because the
   * kernel's stack would reset its connection.
   */
  STANDBY(/* forwards= */ true, /* here= */ false),
  /**
   * A VRRP instance has the address and is not MASTER, and the address is on the loopback
   * interface, as on a real server. Packets are not forwarded, because those from another director
   * would loop. This is also the state with a virtual MAC, whose frames a switch may flood. In that
   * case the data plane does a route lookup for each packet, and so forwards from the moment of a
   * takeover.
   */
  ELSEWHERE(/* forwards= */ false, /* here= */ false),
  /**
   * The address is in the {@code announce} block, but is currently not announced. Its packets are
   * still forwarded: routers may not know of the withdrawal yet, and the service must work as soon
   * as they learn the route again.
   */
  WITHDRAWN(/* forwards= */ true, /* here= */ false),
  /** No VRRP instance and no interface has the address, but it may appear at any moment. */
  ABSENT(/* forwards= */ false, /* here= */ false),
  /**
   * No VRRP instance and no interface has the address, and the host has no route to it, so its
   * packets end here.
   */
  UNROUTED(/* forwards= */ false, /* here= */ false),
  /** The host's addresses have not been read yet. */
  UNKNOWN(/* forwards= */ true, /* here= */ false),

  UNRECOGNIZED(/* forwards= */ true, /* here= */ false);

  private final boolean forwards;
  private final boolean here;

  Serving(boolean forwards, boolean here) {
    this.forwards = forwards;
    this.here = here;
  }

  /** Returns whether the data plane forwards packets for the address. */
  public boolean forwards() {
    return forwards;
  }

  /** Returns whether clients are meant to come to this director. */
  public boolean isHere() {
    return here;
  }
}
