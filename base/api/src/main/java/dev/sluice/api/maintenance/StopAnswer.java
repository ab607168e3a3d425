package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;

/**
 * The answer to {@code stop}, before the daemon begins to. The connection stays open until the
 * process has ended.
 *
 * @param pid the daemon's
 */
@Json
public record StopAnswer(long pid) {}
