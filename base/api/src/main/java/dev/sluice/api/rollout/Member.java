package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;

/** A director of the block {@code cluster}. */
@Json
public record Member(String name, String address) {}
