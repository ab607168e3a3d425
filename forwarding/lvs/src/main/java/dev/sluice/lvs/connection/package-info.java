/**
 * The types through which connection sync and a data plane exchange connections, so that the
 * connections survive a failover to another director. The network protocol is in the module {@code
 * sync}.
 *
 * <p>Connections travel in two ways. The sync driver scans a {@link
 * dev.sluice.lvs.connection.ConnectionStore} for changes, and the peer inserts the resulting {@link
 * dev.sluice.lvs.connection.SyncedConnection} values into its own store. To cover the time between
 * two scans, the eBPF data plane also sends a {@link dev.sluice.lvs.connection.SyncRecord} for each
 * new TCP connection, as configured by {@link dev.sluice.lvs.connection.PlaneSyncSettings}.
 */
@NullMarked
package dev.sluice.lvs.connection;

import org.jspecify.annotations.NullMarked;
