/**
 * Models the addresses, routes and rules that VRRP instances need in the kernel, without doing any
 * I/O.
 *
 * <p>{@link DesiredKernelObjects} derives the {@link KernelObject}s from the configuration, {@link
 * KernelObjectOwners} tracks which instances currently want them, and {@link KernelObjectDiff}
 * computes what to remove and add. The package {@code driver.kernel} applies the result through
 * netlink.
 */
@NullMarked
package dev.sluice.vrrp.objects;

import org.jspecify.annotations.NullMarked;
