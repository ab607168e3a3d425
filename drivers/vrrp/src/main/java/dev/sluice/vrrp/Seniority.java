package dev.sluice.vrrp;

/**
 * A director's claim to its VIPs, which breaks the tie between two masters with the same priority
 * (rule V-55a in docs/development/vrrp.md).
 */
public enum Seniority {
  /** The director has no peers. VRRP's own rule applies. */
  NONE,
  /**
   * The director has neither served a client nor agreed with a peer since its start. If it is
   * master, its switch port may merely have hidden the real master.
   */
  NEWCOMER,
  /**
   * The director has agreed with a peer on the masters, but has served no client, and another
   * director may have.
   */
  MEMBER,
  /** The director has served clients, or knows from all its peers that nobody has. */
  ESTABLISHED;

  /** Returns whether such a master goes on with its adverts against a higher address. */
  public boolean insists() {
    return this == MEMBER || this == ESTABLISHED;
  }

  /** Returns whether such a master yields to a lower address that goes on with its adverts. */
  public boolean defers() {
    return this == NEWCOMER || this == MEMBER;
  }
}
