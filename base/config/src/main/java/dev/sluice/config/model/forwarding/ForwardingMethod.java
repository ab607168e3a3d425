package dev.sluice.config.model.forwarding;

/** {@code lb_kind}: how a packet reaches the real server. */
public enum ForwardingMethod {
  /** Direct routing: only the frame's addresses change. */
  DR,
  /** The destination is rewritten; replies come back through the director. */
  NAT,
  /** Encapsulated towards the real server. */
  TUN,
  /** Source and destination are rewritten. */
  FULLNAT;

  /** The word for it in a configuration. */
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
