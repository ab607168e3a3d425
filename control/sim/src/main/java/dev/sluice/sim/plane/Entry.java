package dev.sluice.sim.plane;

import dev.sluice.lvs.connection.ConnectionState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A connection, or a persistence template. */
final class Entry {
  /** An entry counts as new for so long, and the times of two directors may differ by as much. */
  static final long SETTLE_NANOS = 500_000_000L;

  final Flow flow;
  Server server;
  ConnectionState state;

  /** The time of its last packet. */
  long seen;

  /** The server of each of its SYNs with {@code redispatch}; empty once one has answered. */
  List<Server> tried = List.of();

  /** What the peers have been told of it; null: no look has found it yet. */
  MemoryConnections.@Nullable Mark mark;

  Entry(Flow flow, Server server, ConnectionState state, long seen) {
    this.flow = flow;
    this.server = server;
    this.state = state;
    this.seen = seen;
  }

  /** Follows a packet of the client. */
  void follow(Segment segment, long now) {
    ConnectionState next = after(state, segment);
    if (next == state
        && (next == ConnectionState.ESTABLISHED_NEW || next == ConnectionState.UDP_NEW)) {
      if (now - seen < SETTLE_NANOS) {
        return;
      }
      next = next == ConnectionState.UDP_NEW ? ConnectionState.UDP : ConnectionState.ESTABLISHED;
    }
    if (state.begins() && next == ConnectionState.ESTABLISHED_NEW) {
      server.established++;
      server.unanswered = 0;
    }
    state = next;
    seen = now;
  }

  /** TCP's states where only the client's side is seen, as with direct routing. */
  static ConnectionState after(ConnectionState state, Segment segment) {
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

  /** Whether its SYN-ACK may have gone to another director, where the client has tried again. */
  boolean isStaleHandshake(long now) {
    return state == ConnectionState.SYN_RECV
        && server.real.method().translates()
        && now - seen > SETTLE_NANOS;
  }

  /** Whether it is a lost peer's handshake, which a time in the future keeps in case it lives. */
  boolean isOrphan(long now) {
    return state == ConnectionState.CLOSE && seen > now;
  }

  /** Whether its handshake is under way. */
  boolean isHalfOpen() {
    return state.begins() && !state.refused();
  }
}
