/**
 * The VRRP state machine and the sync groups. The package has no clock, socket or thread: it
 * computes a new state and a list of actions from a state, an event and the time. The package
 * {@code lifecycle} calls it on the VRRP thread, and the simulators run the same code.
 *
 * <ol>
 *   <li>Adverts, timer ticks and commands come in as {@link VrrpMachineEvent}s. {@link
 *       TrackerRules} and {@link TakeoverHoldTranslator} produce the events for tracker readings
 *       and for the daemon's conditions on taking over.
 *   <li>{@link VrrpRouter} finds the instance's {@link InstanceState}, and passes it with the event
 *       to the instance's {@link VrrpMachine}.
 *   <li>The state machine applies {@link BackupRules}, {@link MasterRules} or, while a master
 *       resigns, {@link ResignRules}. They return the next state and the {@link VrrpAction}s.
 *   <li>If the instance is in a sync group, {@link SyncGroupState} and {@link SyncGroupMachine}
 *       derive events for the other members, which the router delivers in the same call.
 *   <li>The router returns all actions to its caller, which sends the adverts and changes the
 *       addresses.
 * </ol>
 */
@NullMarked
package dev.sluice.vrrp.machine;

import org.jspecify.annotations.NullMarked;
