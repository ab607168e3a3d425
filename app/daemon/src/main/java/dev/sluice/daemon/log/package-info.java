/**
 * Implements the daemon's log. {@link SluiceLoggerFinder} routes {@code System.Logger} to the
 * {@link LogWriter}, which queues lines without blocking the caller. The writer's thread passes
 * them to a terminal, to journald or to syslog.
 */
@NullMarked
package dev.sluice.daemon.log;

import org.jspecify.annotations.NullMarked;
