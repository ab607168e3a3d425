/**
 * The records of the daemon's event log, which lists state changes such as failovers and failed
 * health checks. {@code sluice events} and the HTTP API poll the log by event number.
 */
@NullMarked
package dev.sluice.api.event;

import org.jspecify.annotations.NullMarked;
