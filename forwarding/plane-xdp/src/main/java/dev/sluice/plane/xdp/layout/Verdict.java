package dev.sluice.plane.xdp.layout;

/**
 * Generated from {@code verdicts.def}: what the BPF programs did with a packet, and why. Each
 * verdict has an {@link Action}: pass the packet to the kernel's stack, forward it, or drop it. The
 * programs count packets by verdict, and the names appear in status output, metrics and traces. Do
 * not edit the constants here.
 */
public enum Verdict {
  /** The frame is neither IPv4 nor IPv6, for example ARP. */
  NOT_IP(0, Action.PASS),
  /** The frame is not addressed to this device. */
  OTHER_HOST(1, Action.PASS),
  /** The frame ends before its headers do, or is shorter than they announce. */
  TRUNCATED(2, Action.PASS),
  /** A header has an invalid IP version, header length or UDP length. */
  MALFORMED(3, Action.PASS),
  /** The packet is a later fragment of a datagram whose first fragment was not seen. */
  FRAGMENT(4, Action.PASS),
  /**
   * The packet is ICMP, but not an error about a known connection. For example, the host answers a
   * ping of a VIP.
   */
  ICMP(5, Action.PASS),
  /** The protocol is not TCP, UDP or SCTP. */
  OTHER_PROTOCOL(6, Action.PASS),
  /** No virtual service has this address, port and protocol. */
  NO_SERVICE(7, Action.PASS),
  /**
   * A TCP segment is not a SYN and has no connection entry. It gets a reset, unless a program here
   * has its connection.
   */
  NO_CONNECTION(8, Action.PASS),
  /** The frame has a VLAN tag. The program on the VLAN device will forward it. */
  TAGGED(9, Action.PASS),
  /**
   * The real server is this host, or the kernel must send the packet because an IPsec policy may
   * apply.
   */
  LOCAL(10, Action.PASS),
  /** The packet was sent to a real server. */
  FORWARDED(11, Action.FORWARD),
  /**
   * During a flood, a SYN was sent to the server that its hash selects, without a connection entry.
   */
  HASHED(12, Action.FORWARD),
  /**
   * The packet was passed to the kernel's neighbor code, because the next hop's MAC address is
   * unknown.
   */
  NEIGHBOUR(13, Action.FORWARD),
  /** A real server's reply was sent to the client, with the VIP as its source. */
  REPLY(14, Action.FORWARD),
  /** The service has no usable real server. */
  NO_SERVER(15, Action.DROP),
  /** The connection's real server was removed. */
  REMOVED(16, Action.DROP),
  /** The packet's TTL or hop limit has run out. */
  TTL_EXPIRED(17, Action.DROP),
  /**
   * The packet exceeds the MTU towards the real server. The client gets an ICMP error if it forbids
   * fragments.
   */
  TOO_BIG(18, Action.DROP),
  /** No route leads to the real server. */
  UNRESOLVED(19, Action.DROP),
  /**
   * Another CPU is opening the same connection, or its entry has not arrived yet. The client will
   * retransmit.
   */
  CONTENDED(20, Action.DROP),
  /**
   * Another service has a connection with the same client, port and server, so replies would be
   * ambiguous.
   */
  COLLISION(21, Action.DROP),
  /** The service's allow and deny rules refuse this client. */
  DENIED(22, Action.DROP),
  /**
   * The IPVS defense strategy drop_packet discarded this new connection, as it does with a share of
   * them.
   */
  DEFENDED(23, Action.DROP),
  /** The routing table has no route to the client or the server, or IP forwarding is off. */
  NO_ROUTE(24, Action.DROP),
  /** A table refers to an entry that does not exist. This indicates a bug. */
  BROKEN(25, Action.DROP),
  /** The service has reached its limit of new connections per second. */
  GUARDED(26, Action.DROP),
  /** A datagram has no SIP Call-ID, although its service's persistence needs one. */
  NO_CALL(27, Action.DROP),
  /**
   * A NAT server's packet belongs to no connection. With nat_icmp_send, the server gets an ICMP
   * error.
   */
  UNSOLICITED(28, Action.DROP),
  /**
   * The fwmark service has no usable server, so cache_bypass routes the packet to its original
   * destination.
   */
  BYPASSED(29, Action.PASS),
  /** An IPsec policy may require encryption, but the packet cannot be passed to the kernel. */
  IPSEC(30, Action.DROP),
  /**
   * Conntrack translates the packet's connection, or knows it as one from the VIP, so the kernel
   * delivers it.
   */
  TRACKED(31, Action.PASS),
  /** Full NAT has no free local port for this server. */
  NO_PORT(32, Action.DROP),
  /**
   * The SYN proxy answered a SYN with a cookie. It connects to the server when the client's ACK
   * arrives.
   */
  PROXIED(33, Action.FORWARD),
  /** Redispatch dropped a server's refusal or late reply, or a SYN that may be a duplicate. */
  WITHHELD(34, Action.DROP),
  /**
   * A segment of an unknown connection was dropped in its first second, as a peer's sync record may
   * yet arrive.
   */
  AWAITED(35, Action.DROP),
  /** An operator has blocked the client's network. */
  BLOCKED(36, Action.DROP),
  /** The client has reached its limit of new connections. */
  LIMITED(37, Action.DROP);

  /**
   * What the hook does with a packet: passes it to the kernel's stack, sends it out, or drops it.
   */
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

  /**
   * Returns the verdict with this number, or {@link #BROKEN} for a number that only another version
   * knows.
   */
  public static Verdict of(int number) {
    for (Verdict v : values()) {
      if (v.number == number) {
        return v;
      }
    }
    return BROKEN;
  }

  /** Returns the number by which the BPF programs know this verdict. */
  public int number() {
    return number;
  }

  /** Returns the hook's action for packets with this verdict. */
  public Action action() {
    return action;
  }

  /** Returns the verdict's name in status output and metrics. */
  public String label() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
