package dev.sluice.config.model.vrrp;

import java.net.InetAddress;

/**
 * A line of {@code unicast_peer}: another VRRP router, and the TTL range that its adverts must
 * have.
 *
 * @param minTtl the lowest accepted TTL; 0 if not configured
 * @param maxTtl the highest accepted TTL; 255 if not configured
 */
public record UnicastPeer(InetAddress address, int minTtl, int maxTtl) {}
