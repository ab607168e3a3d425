/**
 * Runs the BFD sessions of the daemon. {@link BfdService} starts the BFD driver and passes it the
 * sessions that the director requests. The driver's events come back on the BFD thread: a timeout
 * goes straight to VRRP, and {@code BfdSessionStateTracker} decides whether each {@code
 * bfd_instance} counts as up, counts as down or is ignored. VRRP's trackers and the director
 * receive the result.
 */
@NullMarked
package dev.sluice.daemon.bfd;

import org.jspecify.annotations.NullMarked;
