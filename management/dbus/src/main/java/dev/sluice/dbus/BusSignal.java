package dev.sluice.dbus;

import org.jspecify.annotations.Nullable;

/**
 * An outgoing D-Bus signal, such as {@code VrrpStatusChange}, from the object at a path.
 *
 * @param state the signal's argument; null if the signal has none
 */
record BusSignal(
    String path, BusInterface busInterface, String name, @Nullable BusInstanceState state) {}
