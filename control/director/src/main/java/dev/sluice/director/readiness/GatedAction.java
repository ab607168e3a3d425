package dev.sluice.director.readiness;

/**
 * An action that a director (load balancer host) performs only when it is ready to serve clients.
 * Each {@link ReadinessHold}, a reason for not being ready, lists the actions that it blocks.
 */
public enum GatedAction {
  /** Taking a VIP from a live VRRP master. */
  PREEMPT,
  /**
   * Announcing a route to a VIP through BIRD or FRR with its configured preference (the route class
   * up or backup).
   */
  ANNOUNCE,
  /** Responding to {@code /healthz} with status 200. */
  HEALTH,
  /** Reporting to name servers that the site is up. */
  SITE_HEALTH,
  /** Notifying systemd that the start is complete. */
  READY
}
