package dev.sluice.dbus;

import java.util.List;

/**
 * The call of a method.
 *
 * @param interfaceName empty: it names none
 * @param signature of the arguments
 * @param words the arguments, if all are strings
 */
record Call(
    String path, String interfaceName, String method, String signature, List<String> words) {}
