package dev.sluice.api.token;

import io.avaje.jsonb.Json;

/**
 * The request body with which a browser signs in to the dashboard. It exchanges an API token for a
 * session cookie.
 */
@Json
public record SignIn(String token) {}
