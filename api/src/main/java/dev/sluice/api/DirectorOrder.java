package dev.sluice.api;

import io.avaje.jsonb.Json;

/**
 * An order to give the addresses of all VRRP instances, and the announced ones, to other directors.
 *
 * @param back ends the state that the order leaves behind
 * @param force also the addresses of instances that the others are not ready for
 * @param waits answer when the others have them, and not when they are told to take them
 * @param dryRun only say whether all can go
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DirectorOrder(boolean back, boolean force, boolean waits, boolean dryRun) {}
