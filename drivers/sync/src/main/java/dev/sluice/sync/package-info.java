/**
 * The data types of connection sync, which copies connections between directors (load balancers) so
 * that the connections survive a failover.
 *
 * <p>{@code DesiredSyncConfig} configures the sync driver, {@code ConnectionTableAccess} connects
 * it to the data plane, and {@code SyncSnapshot} and {@code SyncEvent} report its state. The sync
 * links also carry each director's {@code DirectorSummary}, with its VRRP state, health report and
 * replicated runtime overrides ({@code SharedChangeSet}); most other types here are parts of that
 * summary.
 */
@NullMarked
package dev.sluice.sync;

import org.jspecify.annotations.NullMarked;
