package dev.sluice.sync;

import org.jspecify.annotations.Nullable;

/**
 * A peer's recent connection attempts, as far as they are known here. {@code
 * ConnectionAttemptExchange} creates it for the reports that show the rates of the whole cluster.
 *
 * @param counts the peer's counts, or null if the peer has not sent current ones
 * @param supported whether the peer is connected, and its release can send counts
 */
public record PeerConnectionAttempts(
    SyncSnapshot.Peer peer, @Nullable ConnectionAttemptCounts counts, boolean supported) {}
