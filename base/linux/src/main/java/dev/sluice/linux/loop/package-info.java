/** Event loop, timers, signals, files and pipes: all that a loop waits for. */
@NullMarked
package dev.sluice.linux.loop;

import org.jspecify.annotations.NullMarked;
