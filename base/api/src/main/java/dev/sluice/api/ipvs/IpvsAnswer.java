package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The response to the request {@code ipvs-change}, with which sluice's {@code ipvsadm} command
 * changes the service table. It has one outcome for each change, in the order of the request.
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsAnswer(List<IpvsOutcome> outcomes) {}
