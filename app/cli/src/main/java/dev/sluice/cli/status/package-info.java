/**
 * The commands that show the state of the daemon: {@code status}, {@code get}, {@code events},
 * {@code connection-log} and {@code metrics}. Each command sends requests to the daemon's control
 * socket. The classes whose names end in {@code ConfigFormatter} format one part of the status
 * report each.
 */
@NullMarked
package dev.sluice.cli.status;

import org.jspecify.annotations.NullMarked;
