/**
 * The core of the daemon. It connects the director, which makes all decisions but does no I/O, to
 * the drivers, the data plane and the operator.
 *
 * <ol>
 *   <li>{@link Daemon} runs on the main thread. It starts the {@link SubsystemLifecycle}, and then
 *       executes reloads, dumps and the stop from {@link LifecycleCommandQueue}, one at a time.
 *   <li>{@link SubsystemLifecycle} creates the {@link Subsystems}, and {@link RunningConfiguration}
 *       distributes each configuration to them.
 *   <li>Drivers run on their own threads, and post their state to the director, which runs on the
 *       core thread. {@link EffectExecutor} executes the director's effects, the actions that it
 *       requests, on that thread.
 *   <li>Requests from the control socket and from HTTP arrive at {@link DaemonRequestHandler} on
 *       the client's thread. It queues them for the main thread, or passes them to {@link
 *       SubsystemRequestHandler}, which reads the director's state through the core thread.
 *   <li>At a stop, {@link ShutdownHandover} hands the VIPs and connections to the peers before
 *       {@link SubsystemLifecycle} removes the services.
 * </ol>
 */
@NullMarked
package dev.sluice.daemon;

import org.jspecify.annotations.NullMarked;
