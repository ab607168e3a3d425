/** The daemon as a process: options, signals, pid file, heap. */
@NullMarked
package dev.sluice.daemon.process;

import org.jspecify.annotations.NullMarked;
