package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of one runtime override that the directors share through {@code share_changes}.
 * The site, service, real server and aspect (such as the weight) identify what was changed. The
 * time, the origin and {@code seen} form the version by which directors merge concurrent changes.
 *
 * @param value the new value; null if the override has ended
 * @param seen a flat list of pairs, each of an origin and a time in milliseconds
 * @param covers the address or name that the operator typed, if the change also applies to other
 *     ports of the server, and otherwise empty; null if an earlier release stored the change
 * @param keep the number of healthy servers that the change promised to leave in each service
 * @param setAside whether this entry ends a change that would have broken such a promise
 * @param lastResort true if the drained server remains the last resort; otherwise null
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record StoredChange(
    String site,
    String service,
    String real,
    String aspect,
    @Nullable String value,
    String author,
    long millis,
    long origin,
    List<Long> seen,
    @Nullable String covers,
    int keep,
    boolean setAside,
    @Nullable Boolean lastResort) {}
