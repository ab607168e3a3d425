package dev.sluice.director.readiness;

/** Something that a director may not be ready for. */
public enum Purpose {
  /** Taking an address from a living VRRP master. */
  PREEMPT,
  /** Announcing an address to routers, with its own class. */
  ANNOUNCE,
  /** Answering {@code /healthz} with 200. */
  HEALTH,
  /** Telling name servers that the site is up. */
  SITE_HEALTH,
  /** Telling systemd that the start is complete. */
  READY
}
