/** The connection log: its files, its losses, and the lines for those who follow it. */
@NullMarked
package dev.sluice.daemon.connectionlog;

import org.jspecify.annotations.NullMarked;
