/** Resolves the next hops of real servers, and matches packets against IPsec policies. */
@NullMarked
package dev.sluice.plane.xdp.route;

import org.jspecify.annotations.NullMarked;
