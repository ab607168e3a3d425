/**
 * Detects other keepalived and sluice daemons on this host. {@link ConflictingDaemonFinder} scans
 * the processes, parses their command lines with {@link KeepalivedOptions}, reads their
 * configuration files, and reports the VIPs and virtual router IDs that conflict with ours. {@link
 * DaemonDirectories} gives each of several sluice daemons its own runtime directory. Everything
 * runs on the caller's thread.
 */
@NullMarked
package dev.sluice.diagnose.otherdaemons;

import org.jspecify.annotations.NullMarked;
