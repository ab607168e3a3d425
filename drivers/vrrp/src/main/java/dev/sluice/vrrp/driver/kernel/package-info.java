/**
 * Keeps the kernel's addresses, routes and policy routing rules in line with what the VRRP
 * instances and the daemon need. {@link KernelObjectManager} is the entry point, and works like a
 * reconciliation loop:
 *
 * <ol>
 *   <li>An instance that becomes MASTER, leaves MASTER or is reloaded replaces its set of desired
 *       objects. The keys of the changed objects go into {@link DirtyKernelObjectQueue}.
 *   <li>At the end of the loop iteration, the manager compares the desired objects with the actual
 *       state in {@link ManagedObjectTable}. {@link DelayedRemovalQueue} holds back removals until
 *       connections have been reset, and {@link HostAddressGuard} exempts the host's own addresses.
 *   <li>{@link KernelRequestBuilder} translates the differences into netlink requests, and {@link
 *       KernelRequestBatch} sends them as one batch. The responses update the actual state and
 *       become events. Failed additions are retried.
 *   <li>Afterwards, {@link VipLeaseRenewer} renews the lifetimes of addresses, and {@link
 *       KernelObjectRepairer} marks keys dirty again when another program removes an object.
 * </ol>
 *
 * <p>After a kill, {@link LeftoverKernelObjects} and {@link RouteRecordFile} adopt or remove what
 * the previous daemon has left. Everything runs on the VRRP thread, except the route dumps of
 * {@link UntrackedRouteCheck}, the search for leftover routes at startup, and file writes. See
 * docs/development/kernel.md.
 */
@NullMarked
package dev.sluice.vrrp.driver.kernel;

import org.jspecify.annotations.NullMarked;
