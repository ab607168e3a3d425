package dev.sluice.api.token;

import io.avaje.jsonb.Json;

/** A browser's user shows a token. */
@Json
public record SignIn(String token) {}
