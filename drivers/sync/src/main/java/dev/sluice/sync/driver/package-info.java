/**
 * The I/O side of connection sync: sockets, threads and the real clock. The protocol's decisions
 * are made by the state machines in {@code dev.sluice.sync.machine}.
 *
 * <p>{@code SyncDriver} is the entry point. In the inbound direction, one {@code SyncReceiverTask}
 * thread per peer connects to that peer, and inserts its connections into the data plane. In the
 * outbound direction, {@code PeerAcceptor} starts a {@code SyncSenderTask} thread for each director
 * that connects, and {@code ConnectionChangeScanner} finds the changes that these threads send.
 * {@code SyncRecordListener} receives the UDP datagrams with which the peers' data planes report
 * new connections between scans.
 */
@NullMarked
package dev.sluice.sync.driver;

import org.jspecify.annotations.NullMarked;
