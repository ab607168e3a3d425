/**
 * A data plane that forwards with the kernel's IPVS, as an alternative to sluice's eBPF programs,
 * and the netlink client on which it is built.
 *
 * <ol>
 *   <li>{@link dev.sluice.plane.ipvs.IpvsPlaneFactory} opens an {@code IpvsPlane}. The daemon's
 *       core thread passes it the complete desired table of services.
 *   <li>{@code UnsupportedServiceFinder} finds the services that IPVS cannot forward.
 *   <li>{@code KernelTableReconciler} reads each changed service from the kernel, and {@code
 *       ServiceDiff} computes the {@link dev.sluice.plane.ipvs.KernelChange}s for it. {@code
 *       OwnedIpvsEntries} records in a file which entries belong to sluice.
 *   <li>{@link dev.sluice.plane.ipvs.IpvsNetlinkClient} sends the changes over generic netlink, and
 *       {@code KernelSettings} applies the sysctls and timeouts.
 * </ol>
 *
 * <p>Once a second, a background thread lists the kernel's table, and the core thread repairs what
 * other programs have changed in sluice's entries.
 */
@NullMarked
package dev.sluice.plane.ipvs;

import org.jspecify.annotations.NullMarked;
