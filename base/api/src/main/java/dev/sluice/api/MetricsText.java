package dev.sluice.api;

import io.avaje.jsonb.Json;

/** The answer to {@code metrics}: Prometheus's text format as one string. */
@Json
public record MetricsText(String text) {}
