/** Shares the connections with other directors. */
@NullMarked
package dev.sluice.daemon.sync;

import org.jspecify.annotations.NullMarked;
