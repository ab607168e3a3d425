/**
 * The integration with the routing daemons BIRD and FRR. {@link RoutingDaemonConfigGenerator}
 * generates the configuration with which they export announced VIPs.
 *
 * <p>{@code RouterPoller} verifies the export on its own thread. {@code RouterSessionReader} reads
 * the sessions from the daemon's control socket, {@code RouterTroubleDetector} finds the problems,
 * and the result goes to the director as a {@link RoutingDaemonSnapshot}.
 */
@NullMarked
package dev.sluice.announce.router;

import org.jspecify.annotations.NullMarked;
