package dev.sluice.plane.xdp.layout;

/** The fate of a packet. Generated from {@code verdicts.def}; do not edit. */
public enum Verdict {
  /** Neither IPv4 nor IPv6: ARP, everything the plane does not read. */
  NOT_IP(0, Action.PASS),
  /** The frame is not addressed to this device. */
  OTHER_HOST(1, Action.PASS),
  /** The frame ends before the headers or the length they announce. */
  TRUNCATED(2, Action.PASS),
  /** A header contradicts itself: version, header length, UDP length. */
  MALFORMED(3, Action.PASS),
  /** A later fragment of a datagram whose first one was not seen. */
  FRAGMENT(4, Action.PASS),
  /**
   * ICMP that is no error about a connection of ours; an echo request to a virtual address is
   * answered by the director's own stack.
   */
  ICMP(5, Action.PASS),
  /** Neither TCP nor UDP nor SCTP. */
  OTHER_PROTOCOL(6, Action.PASS),
  /** No virtual service has this address, port and protocol. */
  NO_SERVICE(7, Action.PASS),
  /** TCP that opens nothing and belongs to no entry; the stack answers RST. */
  NO_CONNECTION(8, Action.PASS),
  /** A frame with a VLAN tag: the VLAN device above forwards it. */
  TAGGED(9, Action.PASS),
  /**
   * The real server is this machine; or the kernel sends the packet on, as an IPsec policy may
   * demand encryption.
   */
  LOCAL(10, Action.PASS),
  /** Sent to a real server. */
  FORWARDED(11, Action.FORWARD),
  /**
   * A SYN in a flood: sent to the server that the scheduler names for its client, and not
   * remembered.
   */
  HASHED(12, Action.FORWARD),
  /** Handed to the kernel's neighbour code, as the next hop's MAC is not known yet. */
  NEIGHBOUR(13, Action.FORWARD),
  /** A real server's answer, sent on to the client as from the virtual address. */
  REPLY(14, Action.FORWARD),
  /** The service has no usable real server. */
  NO_SERVER(15, Action.DROP),
  /** The connection's real server was removed. */
  REMOVED(16, Action.DROP),
  /** The packet's time to live, or hop limit, ends here. */
  TTL_EXPIRED(17, Action.DROP),
  /**
   * Longer than the way to the real server carries; the client gets an ICMP error where fragments
   * are not allowed.
   */
  TOO_BIG(18, Action.DROP),
  /** No route leads to the real server. */
  UNRESOLVED(19, Action.DROP),
  /** Another processor held the connection's place too long; the client will retry. */
  CONTENDED(20, Action.DROP),
  /**
   * Another service has the same client, port and real server: the answers could not be
   * distinguished.
   */
  COLLISION(21, Action.DROP),
  /** The service does not answer this client. */
  DENIED(22, Action.DROP),
  /** The defence drop_packet: one new connection of many. */
  DEFENDED(23, Action.DROP),
  /** The routing table does not reach its client or server, or forwarding is off. */
  NO_ROUTE(24, Action.DROP),
  /** A table refers to something that is not there; never seen unless there is a fault. */
  BROKEN(25, Action.DROP),
  /** The service has as many new connections in this second as it may have. */
  GUARDED(26, Action.DROP),
  /** A datagram without a Call-ID, for a service that tells its clients apart by calls. */
  NO_CALL(27, Action.DROP),
  /** A NAT server's packet that belongs to no connection; nat_icmp_send tells the server. */
  UNSOLICITED(28, Action.DROP),
  /**
   * The firewall mark has no usable server, and cache_bypass sends the packet on to its own
   * destination.
   */
  BYPASSED(29, Action.PASS),
  /**
   * An IPsec policy of the kernel's may demand encryption, and the packet cannot take the kernel's
   * way.
   */
  IPSEC(30, Action.DROP),
  /**
   * An answer to a call that somebody made under the virtual address, as conntrack knows: the
   * kernel delivers it.
   */
  TRACKED(31, Action.PASS),
  /** Full NAT: all ports that a local address has for this server are in use. */
  NO_PORT(32, Action.DROP),
  /**
   * A SYN that the SYN proxy answered with a cookie; its server hears of it when the client has
   * answered.
   */
  PROXIED(33, Action.FORWARD),
  /** Redispatch drops a server's refusal or late answer, or a SYN that may be a duplicate. */
  WITHHELD(34, Action.DROP),
  /**
   * A segment of an unknown connection in its first second: a peer's record may still be under way.
   */
  AWAITED(35, Action.DROP),
  /** An operator has blocked the client's network. */
  BLOCKED(36, Action.DROP),
  /** The client has reached its limit of new connections. */
  LIMITED(37, Action.DROP);

  /** The hook's way to treat a packet. */
  public enum Action {
    PASS,
    FORWARD,
    DROP
  }

  private final int number;
  private final Action action;

  Verdict(int number, Action action) {
    this.number = number;
    this.action = action;
  }

  /** By its number; of another version's {@link #BROKEN}. */
  public static Verdict of(int number) {
    for (Verdict v : values()) {
      if (v.number == number) {
        return v;
      }
    }
    return BROKEN;
  }

  /** The programs' number. */
  public int number() {
    return number;
  }

  /** The hook's action for packets with this verdict. */
  public Action action() {
    return action;
  }

  /** The name in status and metrics. */
  public String label() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
