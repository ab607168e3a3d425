package dev.sluice.api.token;

import io.avaje.jsonb.Json;

/** A sign-in with a token, from a browser. */
@Json
public record SignIn(String token) {}
