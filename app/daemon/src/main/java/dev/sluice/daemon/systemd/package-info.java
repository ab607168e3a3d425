/**
 * Integrates the daemon with systemd. {@link ServiceManagerNotifier} reports readiness, reloads and
 * a status text to the service manager, and pings its watchdog as long as the daemon's essential
 * threads respond.
 */
@NullMarked
package dev.sluice.daemon.systemd;

import org.jspecify.annotations.NullMarked;
