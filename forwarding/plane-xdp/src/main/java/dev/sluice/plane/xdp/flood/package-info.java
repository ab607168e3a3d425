/**
 * Reports SYN floods and controls the SYN proxy. The BPF programs handle the packets; these classes
 * provide the decisions and the timers.
 *
 * <p>When a service table is applied, {@link SynProxyManager} decides which services can have a SYN
 * proxy, and loads its programs. Once per second, {@link SynProxySwitch} turns automatic proxies on
 * and off by the rate of half-open handshakes, and {@link FloodMonitor} reports the services whose
 * SYNs are forwarded without connection entries. Both send their events to the plane's listener.
 * These three run on the thread that owns the plane. {@link SynRetransmitter} repeats the proxy's
 * unanswered SYNs from the sweep thread.
 */
@NullMarked
package dev.sluice.plane.xdp.flood;

import org.jspecify.annotations.NullMarked;
