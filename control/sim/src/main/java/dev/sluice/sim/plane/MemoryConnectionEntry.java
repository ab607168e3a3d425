package dev.sluice.sim.plane;

import dev.sluice.lvs.connection.ConnectionState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A row of the simulated {@link MemoryConnectionTable}: a connection with its real server and
 * state, or a persistence template, which sends a returning client to the same server. {@link
 * #onClientPacket} advances the state with each packet from the client.
 */
final class MemoryConnectionEntry {
  /**
   * How long an entry counts as new. The timestamps of one connection on two directors may differ
   * by as much.
   */
  static final long SETTLE_NANOS = 500_000_000L;

  final MemoryFlowKey flow;
  MemoryRealServer server;
  ConnectionState state;

  /** The time of the entry's last packet. */
  long lastSeenNanos;

  /**
   * With {@code redispatch}, the servers to which the SYN has been sent so far. It is empty once a
   * server has replied.
   */
  List<MemoryRealServer> tried = List.of();

  /** Whether a reply has passed here. A real plane then has the state SYNACK for a handshake. */
  boolean answered;

  /**
   * What connection sync has last reported about this entry, or null if no scan has found the entry
   * yet.
   */
  MemoryConnectionStore.@Nullable Mark mark;

  /** When a scan first left a change of this entry for later, or null if none is waiting. */
  @Nullable Long heldBackSince;

  MemoryConnectionEntry(
      MemoryFlowKey flow, MemoryRealServer server, ConnectionState state, long seen) {
    this.flow = flow;
    this.server = server;
    this.state = state;
    this.lastSeenNanos = seen;
  }

  /** Advances the state and the timestamp for a packet from the client. */
  void onClientPacket(TcpSegmentKind segment, long now) {
    ConnectionState next = nextState(state, segment);
    if (next == state
        && (next == ConnectionState.ESTABLISHED_NEW || next == ConnectionState.UDP_NEW)) {
      if (now - lastSeenNanos < SETTLE_NANOS) {
        return;
      }
      next = next == ConnectionState.UDP_NEW ? ConnectionState.UDP : ConnectionState.ESTABLISHED;
    }
    if (state.isEmbryonic() && next == ConnectionState.ESTABLISHED_NEW) {
      server.established++;
      server.unanswered = 0;
    }
    answered &= segment != TcpSegmentKind.SYN;
    state = next;
    lastSeenNanos = now;
  }

  /**
   * Returns the TCP state after a client's segment. Only the client's side is seen, as with direct
   * routing.
   */
  static ConnectionState nextState(ConnectionState state, TcpSegmentKind segment) {
    if (state == ConnectionState.UDP || state == ConnectionState.UDP_NEW) {
      return state;
    }
    boolean established =
        state == ConnectionState.ESTABLISHED || state == ConnectionState.ESTABLISHED_NEW;
    return switch (segment) {
      case SYN -> established ? state : ConnectionState.SYN_RECV;
      case DATA ->
          established || state == ConnectionState.FIN_WAIT
              ? state
              : ConnectionState.ESTABLISHED_NEW;
      case FIN -> state == ConnectionState.NONE ? ConnectionState.CLOSE : ConnectionState.FIN_WAIT;
      case RST -> state == ConnectionState.SYN_RECV ? state : ConnectionState.CLOSE;
    };
  }

  /**
   * Returns whether this is an old handshake of NAT or full NAT. Its SYN-ACK may have gone to
   * another director, at which the client has tried again.
   */
  boolean isStaleHandshake(long now) {
    return state == ConnectionState.SYN_RECV
        && !answered
        && server.real.method().translates()
        && now - lastSeenNanos > SETTLE_NANOS;
  }

  /**
   * Returns whether this is a handshake that was copied from a peer which has since been lost. The
   * connection may be established, so a timestamp in the future keeps the entry from expiring.
   */
  boolean isOrphan(long now) {
    return state == ConnectionState.CLOSE && lastSeenNanos > now;
  }

  /** Returns whether the handshake is still in progress. */
  boolean isHalfOpen() {
    return state.isEmbryonic() && !state.isRefused();
  }
}
