/**
 * Building blocks for connection sync with the peers, the other directors of the cluster. The
 * package {@code cluster} uses the rules here on the core thread; the sync driver uses the two
 * connection stores on its own threads.
 *
 * <p>{@link ConnectionSyncGate} decides whether the peers' connections have arrived. {@link
 * MaglevDigest} summarizes a {@code maglev} table, {@link MaglevMismatchDetector} reports tables
 * that differ, and {@link MaglevSyncExemption} finds the services that need no sync because their
 * tables are equal. {@link ServedConnectionStore} and {@link EmptyConnectionStore} supply the
 * connections that are sent, and {@link PeerProblems} encodes the problems that directors report to
 * each other.
 */
@NullMarked
package dev.sluice.director.peer;

import org.jspecify.annotations.NullMarked;
