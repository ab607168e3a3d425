package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection has gone to a server: for the first time, or by a redispatch.
 *
 * @param nanos by {@link System#nanoTime}
 * @param vip null: not known, for some moves in the service of a firewall mark
 * @param local what the server sees with full NAT; null: it sees the client
 * @param redispatchedFrom the server that the handshake has left; null: none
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
