package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the connection log: the data plane has assigned a client's connection to a real
 * server. This happens when the connection opens, and again if its handshake fails and is
 * redispatched to another server. The daemon reads the entries with {@link
 * InspectablePlane#takeLoggedConnections}.
 *
 * @param nanos the time of the assignment, on the clock of {@link System#nanoTime}
 * @param vip the address to which the client connected; null if it is unknown, as for some
 *     redispatches in a firewall-mark service
 * @param local with full NAT, the source address that the server sees; null if the server sees the
 *     client's address
 * @param redispatchedFrom the server from which the handshake was moved, or null for a first
 *     assignment
 */
public record LoggedConnection(
    long nanos,
    VirtualServer.Key service,
    Protocol protocol,
    InetSocketAddress client,
    @Nullable InetSocketAddress vip,
    @Nullable InetSocketAddress local,
    InetSocketAddress server,
    @Nullable InetSocketAddress redispatchedFrom) {}
