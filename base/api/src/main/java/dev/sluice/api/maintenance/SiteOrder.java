package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;

/**
 * {@code drain site} by HTTP.
 *
 * @param name the site's
 * @param back ends the drain
 * @param force also if connections break
 * @param waits answer when its clients have left
 * @param dryRun only say whether it can be drained
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SiteOrder(String name, boolean back, boolean force, boolean waits, boolean dryRun) {}
