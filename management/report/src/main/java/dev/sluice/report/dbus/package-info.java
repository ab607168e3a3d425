/**
 * Adapts the daemon to the {@code dbus} module, which implements keepalived's D-Bus interface.
 * {@link DbusAdapter} supplies the states of the VRRP instances, and passes method calls such as a
 * reload on to the daemon.
 */
@NullMarked
package dev.sluice.report.dbus;

import org.jspecify.annotations.NullMarked;
