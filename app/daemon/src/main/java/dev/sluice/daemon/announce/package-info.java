/**
 * Connects the director to the driver that announces VIPs to routers through BIRD or FRR. The
 * director decides which VIPs are announced. {@link RouteAnnouncementService} passes that decision
 * to the driver, and reports refused routes and the routing daemon's state back to the director.
 */
@NullMarked
package dev.sluice.daemon.announce;

import org.jspecify.annotations.NullMarked;
