/** Notifications to the service manager. */
@NullMarked
package dev.sluice.daemon.systemd;

import org.jspecify.annotations.NullMarked;
