/**
 * The kernel's own IPVS: {@link dev.sluice.plane.ipvs.KernelIpvs} reads and changes its table, and
 * {@link dev.sluice.plane.ipvs.IpvsPlaneFactory} makes a plane of it.
 */
@NullMarked
package dev.sluice.plane.ipvs;

import org.jspecify.annotations.NullMarked;
