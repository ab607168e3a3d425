/**
 * Decides which VIPs this director advertises to routers through BIRD or FRR, and how strongly the
 * routers should prefer each route.
 *
 * <p>{@link AnnouncementController} takes the readiness of each address, the state of the peers and
 * the state of the routing daemon. It chooses a route class for each address, and emits the effect
 * that installs the routes. {@link AnnounceReporter} turns the result into the status, problems and
 * command responses. The package runs on the core thread.
 */
@NullMarked
package dev.sluice.director.announce;

import org.jspecify.annotations.NullMarked;
