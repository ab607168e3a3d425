package dev.sluice.director.readiness;

import static dev.sluice.director.readiness.Purpose.ANNOUNCE;
import static dev.sluice.director.readiness.Purpose.HEALTH;
import static dev.sluice.director.readiness.Purpose.PREEMPT;
import static dev.sluice.director.readiness.Purpose.READY;
import static dev.sluice.director.readiness.Purpose.SITE_HEALTH;

import java.util.Set;

/**
 * The reasons why a director is not ready, and what each of them holds back. The rows differ on
 * purpose: keepalived does not wait for a quorum, and a director that is drained alone still says
 * that its site is up.
 */
public enum Hold {
  /** The plane is being loaded, has failed, or is not on the address's interface. */
  PLANE(PREEMPT, ANNOUNCE, HEALTH, SITE_HEALTH, READY),

  /** The plane lacks a service, or has refused its table. */
  TABLE(PREEMPT, ANNOUNCE, HEALTH, SITE_HEALTH),

  /** A setting of this machine, such as IP forwarding, would fail a service's clients. */
  MACHINE(PREEMPT, ANNOUNCE, HEALTH, SITE_HEALTH),

  /** No server has passed its checks since the start. */
  FIRST_CHECK(ANNOUNCE, SITE_HEALTH),

  /** A service has too few living servers. */
  QUORUM(ANNOUNCE, HEALTH, SITE_HEALTH),

  /** The site has too few living servers of its own. */
  SITE_QUORUM(ANNOUNCE, SITE_HEALTH),

  /** The peers' connections are on their way here. Ends after {@code sync_wait}. */
  CONNECTIONS(PREEMPT, ANNOUNCE, READY),

  /** Changes may have been made while this director was away. Ends after {@code sync_wait}. */
  CHANGES(PREEMPT, ANNOUNCE),

  /** Servers that count as down are being tried again. Ends after {@code sync_wait}. */
  RECHECK(PREEMPT, ANNOUNCE),

  /** The site may have been drained while this director was away. Ends after {@code sync_wait}. */
  SITE_ORDERS(SITE_HEALTH),

  /** An operator drains this director or its site. */
  DRAIN(ANNOUNCE);

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Set<Purpose> purposes;

  Hold(Purpose... purposes) {
    this.purposes = Set.of(purposes);
  }

  /** Whether it holds this back. */
  public boolean counts(Purpose purpose) {
    return purposes.contains(purpose);
  }
}
