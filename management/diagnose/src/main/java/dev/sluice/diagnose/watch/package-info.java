/**
 * Watches a running director for clients that are not served, and reports what it finds as
 * problems. The daemon calls {@link ServiceDiagnostics} once a second on the core thread, and that
 * class runs all the others.
 *
 * <ol>
 *   <li>{@link ConnectionOutcomeMeter} samples the data plane's counters, and classifies the
 *       connection attempts of each service.
 *   <li>{@link LinkProbeScheduler}, {@link ServerProbeScheduler} and {@link ReserveTunnelWatch} run
 *       probes on background threads, and deliver the results to the core thread.
 *   <li>{@link SymptomDetector} derives symptoms from the counters and the probes, and {@link
 *       ClientProblemTracker} turns them into problems that last until a fix is confirmed.
 *   <li>{@link PacketDropWatch}, {@link MissingReplyWatch}, {@link ConnectionTableWatch}, {@link
 *       LocalPortShortageWatch} and {@link DroppedAdvertTracker} each detect one further kind of
 *       problem.
 * </ol>
 *
 * <p>The problems go to the status and the log. Looping servers and host faults also go to the
 * director.
 */
@NullMarked
package dev.sluice.diagnose.watch;

import org.jspecify.annotations.NullMarked;
