/**
 * Runs VRRP on Linux. The protocol's decisions are made by I/O-free code in the packages {@code
 * machine} and {@code lifecycle}. This package gives that code its thread, sockets, timers and
 * network devices.
 *
 * <ol>
 *   <li>The daemon calls the thread-safe {@link VrrpDriver} with configurations, tracker results
 *       and commands. The driver queues them for the VRRP thread, where {@link VrrpEventLoop}
 *       connects all other classes.
 *   <li>{@link AdvertTransport} receives adverts, and {@link AdvertCopyTransport} receives their
 *       copies over UDP. {@link NetworkMonitor} follows links and addresses, from which {@link
 *       InterfaceFaultMonitor} derives faults. {@link TrackerStateTable} holds the tracker results.
 *       All of them feed the instances' state machines.
 *   <li>The lifecycle acts through {@link LinuxInstanceHost} and {@link
 *       LinuxKernelObjectInstaller}. Adverts are sent immediately. The package {@code kernel}
 *       changes addresses, routes and rules in one batch at the end of the loop iteration.
 *   <li>Once the kernel is updated, the events from {@link ActionExecutor} go to the daemon's
 *       listener, and {@link GarpSender} sends gratuitous ARP and unsolicited neighbor
 *       advertisements.
 * </ol>
 *
 * <p>{@link VmacManager} manages virtual MAC devices, {@link VrrpNftablesFirewall} maintains the
 * nftables table, and {@link LastAdvertFile} lets a restarted daemon resume as MASTER.
 *
 * <p>All state is confined to the VRRP thread, which has real-time priority where that is
 * permitted. Slow work, such as kernel dumps, file writes and carrier polling, runs on helper
 * threads, so that it does not delay adverts.
 */
@NullMarked
package dev.sluice.vrrp.driver;

import org.jspecify.annotations.NullMarked;
