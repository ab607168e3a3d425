/**
 * The sync protocol of the kernel's IPVS, for a pair in which one director runs sluice and the
 * other runs keepalived with {@code ip_vs}.
 *
 * <p>{@code IpvsSyncDaemon} starts the two roles, each on its own thread. {@code IpvsSyncMaster}
 * scans the local connections, converts them with {@code IpvsSyncEntryConverter}, and multicasts
 * the messages that {@code IpvsSyncMessageWriter} builds. {@code IpvsSyncBackup} parses received
 * messages with {@code IpvsSyncMessageReader}, converts their entries back, and inserts them into
 * the data plane. The protocol has no authentication, acknowledgments or retransmissions.
 */
@NullMarked
package dev.sluice.sync.ipvs;

import org.jspecify.annotations.NullMarked;
