package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;

/**
 * A command to drain a site over HTTP, like {@code sluice drain site}: it sends the site's clients
 * to other sites.
 *
 * @param name the name of the site
 * @param back undrain instead: ends the drain
 * @param force drain even if connections break
 * @param waits respond only after the site's clients have left
 * @param dryRun only report whether the site can be drained
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SiteOrder(String name, boolean back, boolean force, boolean waits, boolean dryRun) {}
