package dev.sluice.lvs.connection;

import java.time.Duration;

/**
 * What a data plane with a {@link KernelConnectionTable} needs to know about connection sync.
 *
 * @param besideSyncDaemon whether {@code lvs_sync_daemon} has the kernel's sync threads
 * @param syncWait how long resets are held back at most after the daemon has died
 * @param standsBy whether all VIPs are at other directors
 */
public record LinkSettings(boolean besideSyncDaemon, Duration syncWait, boolean standsBy) {}
