package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;

/**
 * The response to {@code stop}, which the daemon sends before it begins to shut down. The
 * connection stays open until the process has exited, so the command can wait for that.
 *
 * @param pid the daemon's process ID
 */
@Json
public record StopAnswer(long pid) {}
