package dev.sluice.api;

import io.avaje.jsonb.Json;

/**
 * A response that consists of one string: the metrics in the Prometheus text format, or the output
 * of a command that the daemon has formatted. {@link JsonTextStreamer} streams this JSON form
 * without building the string.
 */
@Json
public record MetricsText(String text) {}
