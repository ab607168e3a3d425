package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Another director of {@code connection_sync}, as this one sees it.
 *
 * @param name its host name; null: it was never heard
 * @param version of its sluice; null: it is down, or of a release that does not tell
 * @param site its site, also while it is down; null: it has none, or was never heard
 * @param sync {@code in_sync}, {@code syncing}, {@code connecting}; {@code one_way}: it lives, but
 *     connections are not shared in both directions; {@code down}
 * @param text the same for people: "in sync", "lb2 is down: there is no backup"
 * @param services {@code "same"}; {@code "different"}: some have differed for a while; {@code
 *     "unknown"}: it is down, or of a release that does not compare
 * @param drifted the number of services that have differed for a while
 * @param trouble the first of its own warnings, without their remedies
 * @param troubleCount the number of all its warnings; null: it does not tell
 * @param backupOf the VRRP instances of this director that it could take over
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record PeerState(
    @Nullable String name,
    @Nullable String version,
    @Nullable String site,
    String sync,
    String text,
    String services,
    int drifted,
    List<String> trouble,
    @Nullable Integer troubleCount,
    List<String> backupOf) {}
