/**
 * Decides whether this director is ready to serve a VIP, and explains why not. A reason for not
 * being ready is a {@link ReadinessHold}, and each hold blocks some actions ({@link GatedAction}),
 * such as preempting a master or announcing a route. All classes run on the core thread.
 *
 * <ol>
 *   <li>{@link TimedReadinessHolds} tracks the holds that wait for peers or checks and expire after
 *       {@code sync_wait}. {@link OperatorDrains} tracks the operator's drains.
 *   <li>{@link VipServiceFinder} finds the services of an address. {@link VipReadinessConditions}
 *       and {@link SiteReadinessConditions} evaluate their data plane, table and quorums.
 *   <li>{@link ReadinessEvaluator} combines all of these into the holds of each address, for VRRP,
 *       the route announcements, the site's health, {@code /healthz} and systemd.
 * </ol>
 */
@NullMarked
package dev.sluice.director.readiness;

import org.jspecify.annotations.NullMarked;
