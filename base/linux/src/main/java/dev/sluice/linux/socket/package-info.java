/**
 * Non-blocking raw IP, packet, TCP, UDP and Unix sockets, called directly through the C library.
 * They offer what the JDK's sockets lack, such as raw protocols, kernel timestamps, socket filters
 * and binding to a device. Most of them expose their file descriptor for an event loop, and return
 * {@code -errno} from sends and receives instead of throwing.
 */
@NullMarked
package dev.sluice.linux.socket;

import org.jspecify.annotations.NullMarked;
