package dev.sluice.sync;

import java.net.InetAddress;
import java.time.Duration;

/**
 * An event of connection sync for the operator's log. The sync driver emits most of them; the
 * director emits those about differences between directors. The records' names become event types
 * in the API, and must not change.
 */
public sealed interface SyncEvent {
  /**
   * This director is in sync with a peer: it has received all of the peer's connections.
   *
   * @param connections the number of connections received while catching up
   * @param snapshot true after a full snapshot; false if the sync resumed where it had been
   *     interrupted
   */
  record InStep(InetAddress peer, long connections, Duration took, boolean snapshot)
      implements SyncEvent {}

  /** The link on which the peer sends its connections has ended. */
  record PeerLost(InetAddress peer, String reason) implements SyncEvent {}

  /**
   * A director was refused, or refused this director, for example because of a different key or
   * protocol version. Each reason is reported once.
   */
  record PeerRefused(InetAddress peer, String reason) implements SyncEvent {}

  /**
   * For some time, {@code maglev} has chosen different servers on the peer than on this director.
   *
   * @param text a message with the cause and the fix
   */
  record TablesDiffer(InetAddress peer, String text) implements SyncEvent {}

  /** The peer's {@code maglev} tables match the local tables again. */
  record TablesAgree(InetAddress peer) implements SyncEvent {}

  /** For some time, services have had different settings on the peer. The text includes the fix. */
  record ServicesDiffer(InetAddress peer, String text) implements SyncEvent {}

  /** The peer's services match the local services again. */
  record ServicesAgree(InetAddress peer) implements SyncEvent {}

  /** Any other problem of connection sync on this director. The text includes the fix. */
  record Warning(String text) implements SyncEvent {}
}
