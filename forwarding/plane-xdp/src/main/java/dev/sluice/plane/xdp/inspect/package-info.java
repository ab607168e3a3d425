/**
 * Reads what a running plane does, for reports and events.
 *
 * <p>{@link MapReportReader} lists counters and connections, on any thread. {@link PacketTracer}
 * implements {@code sluice trace}, {@link ServerChoiceQuery} implements {@code sluice which}, and
 * {@link ConnectionLogRing} delivers the records of the connection log. {@link RedispatchMonitor}
 * turns the signals of the BPF programs into events about failing servers, and passes colliding
 * connections to {@link PortCollisionProber}. {@code XdpPlane} creates all of these objects, and
 * calls most of their methods on the thread that owns the plane.
 */
@NullMarked
package dev.sluice.plane.xdp.inspect;

import org.jspecify.annotations.NullMarked;
