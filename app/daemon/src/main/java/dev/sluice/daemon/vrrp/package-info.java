/**
 * Connects the VRRP driver, which runs on its own thread, to the director and the rest of the
 * daemon.
 *
 * <p>{@link VrrpService} passes the director's configuration, holds and handovers from the core
 * thread to the driver, and returns the state of all instances as an input. {@code VrrpTrackers}
 * monitors scripts, files, processes, programs and BFD sessions, and reports their state directly
 * to the driver.
 *
 * <p>When the VIP of a tracked program moves away, {@link StrandedConnectionResetter} resets the
 * program's TCP connections on a separate thread, because they cannot follow the VIP. {@code
 * VirtualAddressFile} records the configured addresses, so that the next daemon can recognize them
 * after a kill.
 */
@NullMarked
package dev.sluice.daemon.vrrp;

import org.jspecify.annotations.NullMarked;
