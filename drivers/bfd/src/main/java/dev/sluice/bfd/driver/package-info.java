/**
 * Runs the BFD state machines on real sockets, with one event loop thread for all sessions.
 *
 * <ol>
 *   <li>{@code BfdDriver} receives the desired sessions from any thread, and passes them to {@code
 *       BfdEngine} on the BFD thread.
 *   <li>{@code BfdSocketManager} opens the sockets of each {@code RunningBfdSession}.
 *   <li>{@code BfdPacketReceiver} validates incoming packets and finds their session. The engine
 *       runs the timers.
 *   <li>Packets and timer events go to the {@code BfdSessionTable} of the package {@code machine},
 *       which sends packets through the engine and reports events to the {@code BfdListener}.
 * </ol>
 */
@NullMarked
package dev.sluice.bfd.driver;

import org.jspecify.annotations.NullMarked;
