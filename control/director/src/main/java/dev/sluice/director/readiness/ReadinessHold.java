package dev.sluice.director.readiness;

import static dev.sluice.director.readiness.GatedAction.ANNOUNCE;
import static dev.sluice.director.readiness.GatedAction.HEALTH;
import static dev.sluice.director.readiness.GatedAction.PREEMPT;
import static dev.sluice.director.readiness.GatedAction.READY;
import static dev.sluice.director.readiness.GatedAction.SITE_HEALTH;

import java.util.Set;

/**
 * A readiness gate: a reason why a director is not ready to serve a VIP. Each constant lists the
 * actions ({@link GatedAction}) that it blocks, and {@link ReadinessEvaluator} evaluates which
 * holds are active.
 *
 * <p>The lists differ on purpose. For example, a lost quorum does not block preemption, because
 * keepalived does not wait for a quorum, and a director that is drained alone still reports its
 * site as healthy. The names of the constants appear in the API, and must not change.
 */
public enum ReadinessHold {
  /**
   * The data plane is still loading, has failed to load, or is not attached to the address's
   * interface.
   */
  PLANE(PREEMPT, ANNOUNCE, HEALTH, SITE_HEALTH, READY),

  /** The data plane lacks a service, or has rejected its table. */
  TABLE(PREEMPT, ANNOUNCE, HEALTH, SITE_HEALTH),

  /** A host fault, such as disabled IP forwarding, would make a service's clients fail. */
  MACHINE(PREEMPT, ANNOUNCE, HEALTH, SITE_HEALTH),

  /** No server has passed its checks since the start. */
  FIRST_CHECK(ANNOUNCE, SITE_HEALTH),

  /** A service has too few healthy servers. */
  QUORUM(ANNOUNCE, HEALTH, SITE_HEALTH),

  /** The site has too few healthy servers of its own. */
  SITE_QUORUM(ANNOUNCE, SITE_HEALTH),

  /**
   * The peers' connections have not all arrived yet. The hold ends after {@code sync_wait} at the
   * latest.
   */
  CONNECTIONS(PREEMPT, ANNOUNCE, READY),

  /**
   * Peers may have made runtime overrides while this director was away. The hold ends after {@code
   * sync_wait} at the latest.
   */
  CHANGES(PREEMPT, ANNOUNCE),

  /**
   * Servers that are marked as down are being checked again. The hold ends after {@code sync_wait}
   * at the latest.
   */
  RECHECK(PREEMPT, ANNOUNCE),

  /**
   * An operator may have drained the site while this director was away. The hold ends after {@code
   * sync_wait} at the latest.
   */
  SITE_ORDERS(SITE_HEALTH),

  /** An operator has drained this director or its site. */
  DRAIN(ANNOUNCE);

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Set<GatedAction> blockedActions;

  ReadinessHold(GatedAction... blockedActions) {
    this.blockedActions = Set.of(blockedActions);
  }

  /** Returns whether this hold stands for too few servers. */
  public boolean isShortage() {
    return this == QUORUM || this == SITE_QUORUM;
  }

  /** Returns whether this hold blocks the action. */
  public boolean blocks(GatedAction action) {
    return blockedActions.contains(action);
  }
}
