/**
 * The synchronisation protocol of the kernel's IPVS, for a pair of which one director is sluice and
 * the other keepalived with {@code ip_vs}.
 */
@NullMarked
package dev.sluice.sync.ipvs;

import org.jspecify.annotations.NullMarked;
