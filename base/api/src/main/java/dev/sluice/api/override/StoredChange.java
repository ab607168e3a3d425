package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of {@code share_changes} as the state directory keeps it.
 *
 * @param seen pairs of an origin and its time
 * @param covers with {@code keep} and {@code setAside} its terms; null: stored by an earlier
 *     release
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
    boolean setAside) {}
