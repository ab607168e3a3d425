/**
 * Moves connections into and out of the eBPF data plane's tables, for connection sync and for the
 * replacement of a plane.
 *
 * <p>{@link XdpConnectionStore} is the interface to connection sync. On the threads of connection
 * sync, {@link ConnectionChangeTracker} finds the entries that peers need, and {@link
 * LocalPortFinder} and {@link ClientVipMap} add the details that an entry lacks. In the other
 * direction, {@link ConnectionImporter} imports the peers' connections on the core thread.
 *
 * <p>The BPF programs also notify the peers of each new TCP connection themselves, with a <em>sync
 * record</em>. {@link SyncRecordConfigurer} configures who gets these records, and {@link
 * SyncRecordImporter} imports the peers' records on the thread that receives them.
 *
 * <p>{@link ConnectionMigration} copies the connections of a plane that is replaced by a larger one
 * or by a new version. All imports end in {@link ConnectionWriter}, which has a BPF program insert
 * the entries.
 */
@NullMarked
package dev.sluice.plane.xdp.transfer;

import org.jspecify.annotations.NullMarked;
