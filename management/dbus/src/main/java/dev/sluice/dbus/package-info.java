/**
 * Implements keepalived's D-Bus service {@code org.keepalived.Vrrp1}, so that existing D-Bus
 * clients work with sluice.
 *
 * <p>The daemon passes each configuration and each VRRP state change to {@code Bus}. That class
 * maps instances to object paths ({@code BusObjectTree}) and queues signals on a {@code
 * BusConnectionManager}, whose thread keeps a {@code BusConnection} open and sends them. A second
 * thread reads method calls and passes them to {@code BusMethodDispatcher}, which reaches the
 * daemon through {@code BusBackend}.
 */
@NullMarked
package dev.sluice.dbus;

import org.jspecify.annotations.NullMarked;
