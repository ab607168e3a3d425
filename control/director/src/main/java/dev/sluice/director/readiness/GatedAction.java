package dev.sluice.director.readiness;

/**
 * An action that a director performs only when it is ready. Each {@link ReadinessHold} lists the
 * actions that it blocks.
 */
public enum GatedAction {
  /** Taking a VIP from a live VRRP master. */
  PREEMPT,
  /** Announcing a VIP to routers with its configured route class, up or backup. */
  ANNOUNCE,
  /** Responding to {@code /healthz} with status 200. */
  HEALTH,
  /** Reporting to name servers that the site is up. */
  SITE_HEALTH,
  /** Notifying systemd that the start is complete. */
  READY
}
