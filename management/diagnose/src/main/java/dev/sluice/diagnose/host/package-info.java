/**
 * Finds host faults: the sysctls, addresses and routes of this host that would make clients fail
 * although the servers are healthy.
 *
 * <ol>
 *   <li>{@link HostNetworkState} reads the network state, and {@link MasterRoutePredictor} predicts
 *       the routes that the host would have as MASTER.
 *   <li>{@link HostFaultRules} checks one service against that state. {@code sluice doctor} uses
 *       the same rules.
 *   <li>In the daemon, {@link HostFaultScanner} applies the rules to all services, and adds dead
 *       gateways ({@link DeadHopTracker}) and clients without a route ({@link
 *       UnroutableClientDetector}).
 *   <li>{@link HostFaultWatch} runs the scan once a second on the core thread, and reports each
 *       {@link HostFaultCause} to the director, the journal and the status.
 * </ol>
 */
@NullMarked
package dev.sluice.diagnose.host;

import org.jspecify.annotations.NullMarked;
