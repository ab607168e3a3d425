package dev.sluice.dbus;

import java.util.List;

/**
 * An incoming D-Bus method call, in a form that is independent of the dbus-java library.
 *
 * @param interfaceName the interface that the call names; empty if it names none
 * @param signature the D-Bus type signature of the arguments
 * @param arguments the arguments if they are one or two strings, and otherwise empty
 */
record BusMethodCall(
    String path, String interfaceName, String method, String signature, List<String> arguments) {}
