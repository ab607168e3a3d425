/**
 * Reads the {@code floating_address} blocks. Each describes an address that a cloud provider moves
 * through its API, and the VRRP instance whose master takes it.
 */
@NullMarked
package dev.sluice.config.read.floating;

import org.jspecify.annotations.NullMarked;
