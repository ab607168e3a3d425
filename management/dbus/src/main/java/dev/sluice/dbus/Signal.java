package dev.sluice.dbus;

import org.jspecify.annotations.Nullable;

/**
 * A signal of an object.
 *
 * @param state its argument; null: it has none
 */
record Signal(String path, BusInterface of, String name, @Nullable InstanceState state) {}
