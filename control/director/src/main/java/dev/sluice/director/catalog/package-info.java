/**
 * Decides which services run and which real servers get clients, and produces the data plane's
 * table and the list of health checks. Everything runs on the daemon's core thread, without I/O.
 *
 * <ol>
 *   <li>{@link ServiceSourceMerger} merges the configuration file, service discovery, Kubernetes
 *       and the runtime overrides into one plan.
 *   <li>{@link ServiceCatalog} keeps a <em>pool</em> for each virtual server of the plan. A pool
 *       tracks the health of the real servers, and gets the results of their checks.
 *   <li>Other classes keep clients from a server that its checks have not marked down: {@link
 *       UnusableServerFinder} (BFD, unreachable servers, booting peers), {@link PassiveChecks}
 *       (unanswered connections), {@link ServerPauseManager} (failed handshakes) and {@link
 *       RefusedDatagramMonitor} (ICMP errors).
 *   <li>{@link ServiceReconciler} runs these updates in order, and emits the effects: the table for
 *       the data plane and, through {@link HealthCheckPlanner}, the checks to run.
 * </ol>
 *
 * <p>{@link ColocatedRealServers} keeps VIPs on the loopback where the director is also a real
 * server.
 */
@NullMarked
package dev.sluice.director.catalog;

import org.jspecify.annotations.NullMarked;
