/**
 * Announces VIPs to routers through BIRD or FRR, by assigning them to network devices whose
 * addresses the routing daemon exports.
 *
 * <ol>
 *   <li>On the core thread, the director passes the {@link AnnounceCondition}s of each VIP to its
 *       {@code AnnouncedAddress}. {@code RouteClassState} turns them into a {@code RouteClass}, or
 *       withdraws the address.
 *   <li>The daemon passes the classes to {@link RouteAnnouncer}. {@code LeasedAddresses} puts each
 *       address on the device of its class, with a limited lifetime that the announcer's thread
 *       renews.
 *   <li>The addresses that the kernel refused go back to the director. {@code AnnouncedAddress}
 *       then produces an {@link AnnouncementStatus} for reports, and an {@code AnnounceEvent} for
 *       each change.
 * </ol>
 */
@NullMarked
package dev.sluice.announce;

import org.jspecify.annotations.NullMarked;
