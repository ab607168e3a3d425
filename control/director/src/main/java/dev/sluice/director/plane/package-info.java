/**
 * The director's knowledge of the data plane, the kernel code (eBPF or IPVS) that forwards packets.
 * {@link PlaneLoader} decides whether a data plane is needed, and requests that it be loaded.
 * {@link PlaneState} then records where it is attached and which services it has accepted, and
 * explains why a service is not forwarded. Both run on the core thread, and reach the data plane
 * only through effects.
 */
@NullMarked
package dev.sluice.director.plane;

import org.jspecify.annotations.NullMarked;
