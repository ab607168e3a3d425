package dev.sluice.sync;

import java.net.InetAddress;
import java.time.Duration;

/** An event for the operator's log. */
public sealed interface SyncEvent {
  /**
   * We know all connections that the peer has.
   *
   * @param connections taken until then
   * @param snapshot false: it went on where it had been interrupted
   */
  record InStep(InetAddress peer, long connections, Duration took, boolean snapshot)
      implements SyncEvent {}

  /** The peer no longer sends us its connections. */
  record PeerLost(InetAddress peer, String reason) implements SyncEvent {}

  /**
   * A director was refused, or refused us: another key, another version. Reported once per reason.
   */
  record PeerRefused(InetAddress peer, String reason) implements SyncEvent {}

  /**
   * For some time {@code maglev} has given clients other servers at the peer than here.
   *
   * @param text with the cause and the remedy
   */
  record TablesDiffer(InetAddress peer, String text) implements SyncEvent {}

  /** That is over. */
  record TablesAgree(InetAddress peer) implements SyncEvent {}

  /** For some time services have had other settings at the peer; the text has the remedy. */
  record ServicesDiffer(InetAddress peer, String text) implements SyncEvent {}

  /** They are the same again. */
  record ServicesAgree(InetAddress peer) implements SyncEvent {}

  /** Something else is wrong here; the text has the remedy. */
  record Warning(String text) implements SyncEvent {}
}
