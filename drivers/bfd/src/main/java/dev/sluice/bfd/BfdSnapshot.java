package dev.sluice.bfd;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of all sessions at one moment; immutable.
 *
 * @param realTime whether the thread has the real-time class
 * @param unmatched packets that no session could be found for
 * @param heldPorts ports that another program has, with its name
 */
public record BfdSnapshot(
    List<Session> sessions,
    boolean realTime,
    Map<BfdCounter, Long> unmatched,
    Map<Integer, String> heldPorts) {
  public BfdSnapshot {
    sessions = List.copyOf(sessions);
    unmatched = Map.copyOf(unmatched);
    heldPorts = Map.copyOf(heldPorts);
  }

  /** The snapshot before anything runs. */
  public static BfdSnapshot empty() {
    return new BfdSnapshot(List.of(), false, Map.of(), Map.of());
  }

  /**
   * A session.
   *
   * @param since of the last change of state
   * @param diagnostic why it left Up last
   * @param peerDiagnostic what the peer says of that
   * @param discriminator ours
   * @param peerDiscriminator 0: not known
   * @param txInterval between our packets, as negotiated
   * @param rxInterval between the peer's, as negotiated; zero: it was not heard
   * @param detection so long a silence counts as failure; zero: the peer was not heard
   * @param heardAgo since the peer's last packet; null: none of this session came yet
   * @param counters every counter, also those at 0
   * @param waitsFor why it cannot run; empty: it runs
   * @param dropping why the peer's packets are dropped, of a session that is Down; null: none come
   */
  public record Session(
      BfdEvent.Party party,
      BfdSettings settings,
      BfdState state,
      Instant since,
      BfdDiagnostic diagnostic,
      BfdState peerState,
      BfdDiagnostic peerDiagnostic,
      int discriminator,
      int peerDiscriminator,
      Duration txInterval,
      Duration rxInterval,
      Duration detection,
      @Nullable Duration heardAgo,
      Map<BfdCounter, Long> counters,
      String waitsFor,
      @Nullable BfdCounter dropping) {
    public Session {
      counters = Map.copyOf(counters);
    }

    /** A counter's value. */
    public long count(BfdCounter counter) {
      return counters.getOrDefault(counter, 0L);
    }
  }
}
