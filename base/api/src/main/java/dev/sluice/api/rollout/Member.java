package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;

/**
 * A director as the {@code cluster} block of the configuration lists it, with its name and its
 * address.
 */
@Json
public record Member(String name, String address) {}
