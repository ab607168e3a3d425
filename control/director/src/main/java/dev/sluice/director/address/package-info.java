/**
 * Decides which virtual addresses (VIPs) this director serves. {@link VipOwnershipTable} receives
 * the configured addresses, the states of the VRRP instances and the kernel's addresses, and
 * derives a serving state for each service. Other parts of the director use that state to build the
 * data plane's table, to suspend checks and to choose the connections to synchronize. The package
 * runs on the core thread.
 */
@NullMarked
package dev.sluice.director.address;

import org.jspecify.annotations.NullMarked;
