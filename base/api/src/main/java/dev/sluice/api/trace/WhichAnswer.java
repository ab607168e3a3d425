package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The server that a client would get now, and why.
 *
 * @param served whether a server gets its packets by this director
 * @param client as it was asked for
 * @param destination address, port and protocol
 * @param service that takes the packets; null: none
 * @param server that is chosen, also where the packets do not reach it; null: none
 * @param method how the server is reached: {@code DR}, {@code NAT}, {@code TUN}; null: there is
 *     none
 * @param reason of a server: {@code connection}, {@code persistence}, {@code scheduler}, {@code
 *     sorry_server}. Without one: {@code no_service}, {@code no_server}; {@code withdrawn}, {@code
 *     standby}, {@code elsewhere}, {@code absent}, {@code unrouted}: clients do not come to this
 *     director, as in the status; or the plane's verdict
 * @param expiresSeconds until the connection, or persistence, is forgotten without another packet;
 *     null: it is neither
 * @param explanation in words
 * @param serviceName the service's name; null: it has none
 * @param serverName the server's name; null: it has none
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record WhichAnswer(
    boolean served,
    String client,
    String destination,
    @Nullable String service,
    @Nullable String server,
    @Nullable String method,
    String reason,
    @Nullable Long expiresSeconds,
    String explanation,
    @Nullable String serviceName,
    @Nullable String serverName) {}
