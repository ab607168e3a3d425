/**
 * Connects connection sync to the daemon. Connection sync copies connections to the other
 * directors, so that they survive a failover.
 *
 * <p>{@link ConnectionSyncService} runs the sync driver according to the director's effects, and
 * reports the peers' state back. The driver's threads read and write the plane's connection table
 * through {@code PlaneConnectionAccess}. {@link PeerDiffHandler} compares the peers' services for
 * {@code sluice diff --peer}.
 */
@NullMarked
package dev.sluice.daemon.sync;

import org.jspecify.annotations.NullMarked;
