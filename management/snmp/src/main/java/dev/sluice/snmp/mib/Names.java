package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;

/** The roots of the MIBs. */
public final class Names {
  /** KEEPALIVED-MIB, whose first version was Debian's. */
  public static final Oid KEEPALIVED = Oid.of(1, 3, 6, 1, 4, 1, 9586, 100, 5);

  /** What is of the whole daemon. */
  static final Oid GLOBAL = KEEPALIVED.then(1);

  static final Oid VRRP = KEEPALIVED.then(2);

  /** Virtual and real servers. */
  static final Oid CHECK = KEEPALIVED.then(3);

  /** VRRP-MIB (RFC 2787). */
  static final Oid RFC_2787 = Oid.of(1, 3, 6, 1, 2, 1, 68);

  /** VRRPV3-MIB (RFC 6527). */
  static final Oid RFC_6527 = Oid.of(1, 3, 6, 1, 2, 1, 207);

  private Names() {}
}
