/**
 * Reads the connection tables that the BPF programs fill, and expires their entries. The BPF
 * programs have no timers, so all cleanup happens here.
 *
 * <p>Once per second, the package {@code sweep} calls these classes on the sweep thread. {@link
 * ConnectionTable} scans a table, deletes expired entries, and counts the others in {@link
 * PerServerConnectionCounts}. During the same scan, {@link ConnectionBloomFilter} rebuilds the
 * Bloom filter that speeds up lookups. On a backup director that forwards nothing, {@link
 * ExpiryIndex} replaces the scans.
 *
 * <p>After the scan, {@link DrainDeadlineEnforcer} and {@link IdleClientProber} produce TCP probes
 * for the idle clients of drained or lost servers, {@link FtpTemplateCleaner} releases the clients
 * of drained FTP servers, and {@link KeyCollisionMonitor} checks whether IPv6 key collisions are
 * over. {@link EvictionMonitor} reports a full table, and runs on the thread that owns the plane.
 */
@NullMarked
package dev.sluice.plane.xdp.connection;

import org.jspecify.annotations.NullMarked;
