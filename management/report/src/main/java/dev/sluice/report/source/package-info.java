/**
 * Defines the interfaces through which reports read the state of the running daemon. The daemon
 * implements them, so this module does not depend on the daemon. {@link CoreExecutor} gives access
 * to state that only the core thread may read.
 */
@NullMarked
package dev.sluice.report.source;

import org.jspecify.annotations.NullMarked;
