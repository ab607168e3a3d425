package dev.sluice.vrrp;

/**
 * How long a director has been part of its cluster, which breaks the tie between two masters with
 * the same priority (rule V-55a in docs/development/vrrp.md).
 */
public enum Seniority {
  /** The director has no peers, or knows them only by their adverts. VRRP's own rule applies. */
  NONE,

  /**
   * The director has heard no peer since its start. If it is master, its switch port may merely
   * have hidden the real master.
   */
  NEWCOMER,

  /** The director has been in contact with a peer since its start, and agreed on the masters. */
  ESTABLISHED
}
