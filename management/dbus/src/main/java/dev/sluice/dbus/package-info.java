/** The objects, methods and signals of {@code org.keepalived.Vrrp1}, and the link to the bus. */
@NullMarked
package dev.sluice.dbus;

import org.jspecify.annotations.NullMarked;
