/**
 * Selects the data plane that forwards packets: sluice's eBPF programs or the kernel's IPVS.
 *
 * <p>{@link PlaneKindDecision} has the rules. They combine the operator's request, what the host
 * supports, and the kind of plane that forwarded last, which {@link LastPlaneKindFile} keeps on
 * disk. In the daemon, {@link PlaneSelector} applies the rules, opens the plane and handles a
 * fallback to IPVS; any thread may call it. {@link PlaneKindForecast} applies the same rules
 * without a daemon, for {@code sluice doctor}.
 */
@NullMarked
package dev.sluice.daemon.plane;

import org.jspecify.annotations.NullMarked;
