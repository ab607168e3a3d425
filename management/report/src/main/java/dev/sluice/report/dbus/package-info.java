/** What D-Bus shows of the daemon, and may ask of it. */
@NullMarked
package dev.sluice.report.dbus;

import org.jspecify.annotations.NullMarked;
