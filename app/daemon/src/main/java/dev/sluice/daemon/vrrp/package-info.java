/** From configured VRRP instances to the VRRP driver and its scripts. */
@NullMarked
package dev.sluice.daemon.vrrp;

import org.jspecify.annotations.NullMarked;
