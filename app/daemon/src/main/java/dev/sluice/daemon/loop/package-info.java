/** The core thread, and the loop that runs the director on it. */
@NullMarked
package dev.sluice.daemon.loop;

import org.jspecify.annotations.NullMarked;
