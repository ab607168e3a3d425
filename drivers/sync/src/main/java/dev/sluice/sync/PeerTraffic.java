package dev.sluice.sync;

import org.jspecify.annotations.Nullable;

/**
 * What is known of one peer's recent traffic.
 *
 * @param counts null if the peer has not sent current ones
 * @param supported whether the peer is connected, and its version can send counts
 */
public record PeerTraffic(
    SyncSnapshot.Peer peer, @Nullable TrafficCounts counts, boolean supported) {}
