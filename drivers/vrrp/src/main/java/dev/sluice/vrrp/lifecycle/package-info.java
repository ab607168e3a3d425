/**
 * The life cycle of VRRP instances: start, reload, adoption, resuming as MASTER and the graceful
 * stop. It has no clock and does no I/O, so the driver and the simulators run the same rules.
 */
@NullMarked
package dev.sluice.vrrp.lifecycle;

import org.jspecify.annotations.NullMarked;
