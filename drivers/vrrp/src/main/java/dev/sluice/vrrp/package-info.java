/**
 * sluice's implementation of VRRP (RFC 2338, 3768, 5798, 9568), which elects the load balancer that
 * owns each group of virtual addresses.
 *
 * <p>This package has the types through which the rest of the daemon uses VRRP. The configuration
 * comes in as a {@link DesiredVrrpConfig}, and the daemon's conditions on taking over as {@link
 * VrrpTakeoverHolds}. {@link VrrpEvent}s and the {@link VrrpStatus} go out to a {@link
 * VrrpListener}, and a {@link VrrpSnapshot} has the details for reports.
 *
 * <p>In the subpackages, {@code codec} encodes and validates packets, {@code machine} is the state
 * machine, {@code lifecycle} starts, reloads and stops instances, {@code copy} sends adverts a
 * second time over UDP, and {@code objects} models addresses, routes and rules. {@code driver}
 * connects them to Linux, and runs them on the VRRP thread.
 */
@NullMarked
package dev.sluice.vrrp;

import org.jspecify.annotations.NullMarked;
