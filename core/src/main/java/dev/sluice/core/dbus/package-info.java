/** What D-Bus shows of the daemon, and may ask of it. */
@NullMarked
package dev.sluice.core.dbus;

import org.jspecify.annotations.NullMarked;
