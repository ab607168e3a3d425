/**
 * The life cycle of the VRRP instances: startup, reload, recovery after a killed daemon, and the
 * graceful stop. The package has no clock and does no I/O, so the Linux driver and the simulators
 * run the same rules. Everything runs on one thread, which in the daemon is the VRRP thread.
 *
 * <ol>
 *   <li>The host passes configurations, adverts, tracker changes, commands and timer ticks to
 *       {@link VrrpLifecycle}.
 *   <li>{@link VrrpInstanceReconciler} applies each {@link VrrpInstancesPlan}, and {@link
 *       LeftoverAddressAdopter} decides how long addresses left by a killed daemon stay. {@link
 *       TrackerStateForwarder} turns tracker readings and the director's holds into events.
 *   <li>{@link VrrpEventDispatcher} passes the events to the state machines of the package {@code
 *       machine}. It carries out their actions through {@link InstanceHost}, {@link
 *       KernelObjectInstaller} and {@link LastAdvertStore}, which the host implements.
 *   <li>{@link StatusPublisher} sends the resulting status to the listener.
 *   <li>When the daemon stops, {@link GracefulStop} hands the addresses over to other routers.
 * </ol>
 */
@NullMarked
package dev.sluice.vrrp.lifecycle;

import org.jspecify.annotations.NullMarked;
