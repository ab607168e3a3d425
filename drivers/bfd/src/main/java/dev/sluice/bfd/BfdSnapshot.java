package dev.sluice.bfd;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all BFD sessions, which the driver creates for reports and for the
 * daemon.
 *
 * @param realTime whether the BFD thread has real-time priority
 * @param unmatched the counters of dropped packets that belong to no session
 * @param heldPorts the UDP ports that other programs have bound, with the program's name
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

  /** Returns a snapshot without sessions, for use before the driver starts. */
  public static BfdSnapshot empty() {
    return new BfdSnapshot(List.of(), false, Map.of(), Map.of());
  }

  /**
   * The state of one session.
   *
   * @param since the time of the last state change
   * @param diagnostic why the session last left Up
   * @param peerDiagnostic the diagnostic in the peer's last packet
   * @param discriminator the local discriminator
   * @param peerDiscriminator the remote discriminator, or 0 if it is unknown
   * @param txInterval the negotiated interval between our packets
   * @param rxInterval the negotiated interval between the peer's packets, or zero if the peer is
   *     unknown
   * @param detection the silence that counts as a failure, or zero if the peer is unknown
   * @param sinceLastPacket the time since the peer's last packet, or null if this session has
   *     received none
   * @param counters every counter, including those at 0
   * @param waitsFor why the session cannot run, or empty if it runs
   * @param dropping why the peer's packets are being dropped while the session is Down, or null if
   *     none was dropped recently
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
      @Nullable Duration sinceLastPacket,
      Map<BfdCounter, Long> counters,
      String waitsFor,
      @Nullable BfdCounter dropping) {
    public Session {
      counters = Map.copyOf(counters);
    }

    /** Returns the value of a counter. */
    public long count(BfdCounter counter) {
      return counters.getOrDefault(counter, 0L);
    }
  }
}
