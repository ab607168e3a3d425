package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;

/** The root OIDs of the MIBs that sluice implements. */
public final class MibRoots {
  /**
   * The root of KEEPALIVED-MIB. It lies under Debian's enterprise number, because the MIB's first
   * version came from Debian.
   */
  public static final Oid KEEPALIVED = Oid.of(1, 3, 6, 1, 4, 1, 9586, 100, 5);

  /** The subtree for daemon-wide settings. */
  static final Oid GLOBAL = KEEPALIVED.append(1);

  static final Oid VRRP = KEEPALIVED.append(2);

  /** The subtree for virtual and real servers. */
  static final Oid CHECK = KEEPALIVED.append(3);

  /** VRRP-MIB (RFC 2787). */
  static final Oid RFC_2787 = Oid.of(1, 3, 6, 1, 2, 1, 68);

  /** VRRPV3-MIB (RFC 6527). */
  static final Oid RFC_6527 = Oid.of(1, 3, 6, 1, 2, 1, 207);

  private MibRoots() {}
}
