/**
 * The logic of connection sync as state machines without sockets, threads or a clock of their own.
 * The sync driver runs each link on its own thread, and the simulator runs the same classes on
 * simulated time. Both supply a {@code SyncLinkEnvironment} and a {@code SyncMessageSink}.
 *
 * <ol>
 *   <li>A director connects to each peer as a receiver. {@code VersionNegotiation} checks the two
 *       hellos, and on the peer, {@code ConnectedReceivers} registers the link.
 *   <li>The peer periodically scans its connection table for changes, and the receiver acknowledges
 *       the last scan whose changes it has. {@code SendingLink} and {@code SyncSender} respond with
 *       a <em>round</em> of all later changes, which they read through {@code
 *       ConnectionStoreReader}. A receiver that has nothing gets a full snapshot.
 *   <li>{@code ReceivingLink} and {@code SyncReceiver} validate the round, have its connections
 *       inserted into the data plane, and acknowledge it. {@code TransitDelayEstimator} corrects
 *       the idle times for the transit delay, and {@code MissingConnectionTracker} requests a new
 *       snapshot after connections were rejected.
 *   <li>{@code SyncDirectionTracker} records the stage and lag of each direction, for the director
 *       and the status.
 * </ol>
 *
 * <p>New connections cannot wait for the next scan, so the data plane also reports each of them in
 * a UDP sync record. {@code SyncRecordChannel} requests and verifies these records, and {@code
 * SyncRecordRecipients} lists the directors that get them.
 */
@NullMarked
package dev.sluice.sync.machine;

import org.jspecify.annotations.NullMarked;
