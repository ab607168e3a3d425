/**
 * Plays a scenario by simulating everything around the directors' hosts, on the caller's thread.
 *
 * <ol>
 *   <li>{@code SimulatedWorld} builds the cluster and its surroundings from the scenario.
 *   <li>{@code FaultInjector} begins and ends the faults, and {@code SimulatedNetwork} derives from
 *       the active faults who can reach whom.
 *   <li>{@code SimulatedClients} sends packets. {@code GatewayArpCaches} (for VRRP) or {@code
 *       SimulatedBgpRouters} choose the director, whose data plane chooses the server.
 *   <li>Each event, and each forwarded or lost packet, goes to the {@code SimulationWatcher}s,
 *       which record the run or check invariants.
 * </ol>
 */
@NullMarked
package dev.sluice.sim.world;

import org.jspecify.annotations.NullMarked;
