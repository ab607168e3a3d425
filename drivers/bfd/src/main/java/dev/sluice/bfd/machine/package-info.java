/**
 * The BFD protocol logic, without sockets or a clock, so that the driver and the simulator run the
 * same code on one thread.
 *
 * <p>{@link BfdSessionTable} receives the desired sessions, and a {@link BfdSessionInput} for each
 * packet or timer. {@link BfdStateMachine} applies that input to a session's {@link
 * BfdSessionVariables}, and produces {@link BfdSessionAction}s. The table performs them through its
 * {@link BfdSessionEnvironment}, and reports state changes to the {@code BfdListener}.
 */
@NullMarked
package dev.sluice.bfd.machine;

import org.jspecify.annotations.NullMarked;
