/**
 * Controls the VRRP and BFD drivers. VRRP elects masters on its own thread; the classes here run on
 * the core thread, and influence the elections in advance.
 *
 * <ol>
 *   <li>{@link VrrpController} receives the states of all VRRP instances. With {@link
 *       FullPriorityTracker} and {@link MasterTracker} it finds out whether a failed tracker has
 *       reduced the priority of a local instance or of its master.
 *   <li>{@link QuorumTracker} finds the VIPs whose services lack their quorum here but may have it
 *       at a peer.
 *   <li>{@link VrrpController} sends VRRP its configuration, the holds that keep instances from
 *       preempting, and the moves of a handover. It also sends BFD the sessions that {@link
 *       BfdSessionPlanner} computes.
 *   <li>{@link ClientArrivalMonitor} observes at which director the clients arrive.
 *   <li>{@link GarpRefresher} makes a master repeat its gratuitous ARP after a network partition,
 *       and while clients arrive at a peer.
 * </ol>
 */
@NullMarked
package dev.sluice.director.election;

import org.jspecify.annotations.NullMarked;
