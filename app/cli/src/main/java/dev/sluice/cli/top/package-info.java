/**
 * Implements {@code sluice top}, the live terminal view of services and servers.
 *
 * <ol>
 *   <li>{@link TopEventLoop} runs the event loop on the command's thread. Two helper threads supply
 *       key presses and the daemon's responses as {@link TopEvent}s.
 *   <li>{@link TopViewModel}, the model, handles each event without I/O. It keeps the service list
 *       in {@link ScrollableServiceList} and the rates in {@link TopRateCalculator}, and returns
 *       {@link TopEffect}s, such as a poll or a drain.
 *   <li>{@link TopEventLoop} sends those requests to the daemon through {@link TopDaemonClient}.
 *   <li>{@link TopScreenRenderer} renders the model as lines, and {@link FullScreenTerminal} writes
 *       them to the terminal.
 * </ol>
 */
@NullMarked
package dev.sluice.cli.top;

import org.jspecify.annotations.NullMarked;
