package dev.sluice.config.model.forwarding;

/** {@code lb_kind}: how a packet reaches the real server. */
public enum ForwardingMethod {
  /** Direct routing, in which only the frame's MAC addresses change. */
  DR,
  /** The destination is rewritten; replies come back through the director. */
  NAT,
  /** Tunneling, in which the packet is encapsulated and sent to the real server. */
  TUN,
  /** Full NAT, in which both the source and the destination are rewritten. */
  FULLNAT;

  /** Returns the spelling in the configuration file. */
  public String keyword() {
    return this == FULLNAT ? "FNAT" : name();
  }

  /** Whether replies come back through the director, which translates them. */
  public boolean translates() {
    return this == NAT || this == FULLNAT;
  }

  /** Whether IPv4 clients can have IPv6 servers, and the other way round. */
  public boolean crossesFamilies() {
    return this == TUN || this == FULLNAT;
  }
}
