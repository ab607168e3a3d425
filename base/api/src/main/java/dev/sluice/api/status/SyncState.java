package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The overall state of connection sync with a peer, which copies connections in both directions so
 * that they survive a failover. {@code BEHIND} means that one side lags or cannot continue some
 * connections. {@code ONE_WAY} means that the peer is up, but connections are not shared in both
 * directions.
 */
public enum SyncState implements OpenEnum {
  IN_SYNC,
  SYNCING,
  CONNECTING,
  BEHIND,
  ONE_WAY,
  DOWN,
  UNRECOGNIZED
}
