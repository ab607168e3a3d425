/**
 * Immutable settings that a caller chooses for the eBPF data plane. {@link PlaneOptions} holds the
 * table sizes and the kernel hook with which a plane is created. {@link IpvsSysctls} and {@link
 * IpvsCompatibility} say how closely the plane follows the kernel's IPVS.
 */
@NullMarked
package dev.sluice.plane.xdp.options;

import org.jspecify.annotations.NullMarked;
