package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The real server that a given client would currently get, and why. The query does not create a
 * connection.
 *
 * @param served whether the client's packets would reach a server through this director
 * @param client the client, as given in the request
 * @param destination the address, port and protocol to which the client connects
 * @param service the service that matches the packets; null if there is none
 * @param server the chosen server, even if the packets would not reach it; null if there is none
 * @param method the forwarding method, such as {@code DR}, {@code NAT} or {@code TUN}; null if
 *     there is no server
 * @param reason why the server was chosen: {@code connection}, {@code persistence}, {@code
 *     scheduler} or {@code sorry_server}. Without a server it is {@code no_service}, {@code
 *     no_server} or the data plane's verdict. If clients do not come to this director, it is {@code
 *     withdrawn}, {@code standby}, {@code elsewhere}, {@code absent} or {@code unrouted}, as in the
 *     status
 * @param expiresSeconds the time until the existing connection or persistence entry expires without
 *     another packet; null if there is no such entry
 * @param explanation the reason as text for people
 * @param serviceName the service's name; null if it has none
 * @param serverName the server's name; null if it has none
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
