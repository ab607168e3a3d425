package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** How connections are shared with a peer; {@link PeerState} has the meanings. */
public enum SyncState implements OpenEnum {
  IN_SYNC,
  SYNCING,
  CONNECTING,
  BEHIND,
  ONE_WAY,
  DOWN,
  UNRECOGNIZED
}
