package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * What only the daemon's process can contribute to a bug report. The daemon responds even while it
 * starts, or while its core thread is blocked.
 *
 * @param version the daemon's version, which differs from the command's during an upgrade
 * @param log the newest lines of the log, oldest first
 * @param stacks the lines that show each thread's name, state and stack
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ProcessReport(String version, List<String> log, List<String> stacks) {}
