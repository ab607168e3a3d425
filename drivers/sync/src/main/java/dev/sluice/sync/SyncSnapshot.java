package dev.sluice.sync;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of synchronisation.
 *
 * @param port where peers reach us
 * @param fault what keeps them from reaching us, or will after the next start; null: nothing
 * @param records of the peers whose records do not arrive
 */
public record SyncSnapshot(
    int port, @Nullable Diagnosis fault, List<Peer> peers, Map<InetAddress, RecordState> records) {
  /** A receiver that is further behind is not in sync. An idle one confirms only once a second. */
  public static final Duration LAG_LIMIT = Duration.ofSeconds(3);

  public SyncSnapshot {
    peers = List.copyOf(peers);
    records = Map.copyOf(records);
  }

  /** With all records arriving. */
  public SyncSnapshot(int port, @Nullable Diagnosis fault, List<Peer> peers) {
    this(port, fault, peers, Map.of());
  }

  /** The state of one direction. */
  public enum Stage {
    /** There is no connection; {@link Way#reason} says why. */
    APART,
    /** All connections are on their way, or all that changed during a break. */
    SNAPSHOT,
    /** Only changes are on their way. */
    IN_STEP
  }

  /**
   * Why a receiver cannot continue some of the connections that it got. This holds back no move:
   * the fitness test compares the services of just the addresses that move, a clash can last as
   * long as a connection, and evictions as long as the load.
   */
  public enum Gap {
    NONE,
    /** Their service or server is missing there. */
    SERVERS,
    /** Other connections have their full NAT ports there. */
    PORTS,
    /** Its table overflows, and has evicted entries that the sender may still have. */
    EVICTED,
    /** A reason of a later version. */
    OTHER
  }

  /**
   * One direction.
   *
   * @param reason why it is not in step; empty: it is
   * @param connections sent since this daemon began, repetitions included
   * @param behind how long ago the receiving side knew everything, as far as is known here: up to a
   *     second while nothing changes; null: it does not yet
   * @param lag the same, with the time that the last round took to enter
   * @param lagging whether the lag is above the limit, or was when the last round ended
   * @param withoutRoom live connections that have found no room at the receiver since its last full
   *     copy began, repetitions included; an older version does not tell its sender
   * @param gap an older version does not tell its sender this either
   */
  public record Way(
      Stage stage,
      String reason,
      long connections,
      @Nullable Duration behind,
      @Nullable Duration lag,
      boolean lagging,
      long withoutRoom,
      Gap gap) {
    /** One whose receiver keeps up. */
    public Way(Stage stage, String reason, long connections, @Nullable Duration behind) {
      this(stage, reason, connections, behind, behind, false, 0, Gap.NONE);
    }

    /** Whether a failover to the receiver would keep the connections. */
    public boolean isInSync() {
      return keepsUp() && gap == Gap.NONE;
    }

    /** Whether the receiver gets all connections in time, and has room for them. */
    public boolean keepsUp() {
      return stage == Stage.IN_STEP && shortfall() == null;
    }

    /** The {@link #shortfall} or else the gap, to follow the receiver's name; null: neither. */
    public @Nullable String defect() {
      String shortfall = shortfall();
      return shortfall != null
          ? shortfall
          : switch (gap) {
            case NONE -> null;
            case SERVERS -> "lacks the service or server of some connections";
            case PORTS -> "has lost connections to port clashes";
            case EVICTED -> "has evicted connections from its full table";
            case OTHER -> "cannot take over some connections";
          };
    }

    /**
     * Why a receiver that is connected lacks connections, to follow its name; null: it keeps up.
     */
    public @Nullable String shortfall() {
      if (withoutRoom > 0) {
        return "has had no room for some connections";
      }
      return lagging ? "lags behind in connection sync" : null;
    }
  }

  /**
   * Another director.
   *
   * @param tried whether a first attempt to reach it has ended, well or not
   * @param taking the direction from it to us
   * @param giving the direction from us to it
   * @param unknown connections it sent whose service is not here
   * @param homeless connections it sent for which our table had no room
   * @param clashed full-NAT connections it sent whose local address and port one of ours has
   * @param summary what it says of itself; null: nothing, or it is not connected
   * @param absence null: it is connected, or was not tried yet
   */
  public record Peer(
      InetAddress address,
      boolean tried,
      Way taking,
      Way giving,
      long unknown,
      long homeless,
      long clashed,
      @Nullable DirectorSummary summary,
      @Nullable Absence absence) {
    /** One whose connections did not clash with ours. */
    public Peer(
        InetAddress address,
        boolean tried,
        Way taking,
        Way giving,
        long unknown,
        long homeless,
        @Nullable DirectorSummary summary,
        @Nullable Absence absence) {
      this(address, tried, taking, giving, unknown, homeless, 0, summary, absence);
    }

    /** One that is not away. */
    public Peer(
        InetAddress address,
        boolean tried,
        Way taking,
        Way giving,
        long unknown,
        long homeless,
        @Nullable DirectorSummary summary) {
      this(address, tried, taking, giving, unknown, homeless, summary, null);
    }

    /** Whether its machine does not answer at all, unlike one whose daemon is only stopped. */
    public boolean isSilent() {
      return absence != null
          && !absence.refused()
          && !absence.itself()
          && !taking.reason().startsWith(Absence.PORT_CLOSED);
    }

    /** The name by which it calls itself, or did last; null: it never did. */
    public @Nullable String name() {
      return summary != null ? summary.name() : absence == null ? null : absence.name();
    }

    /** The site that it is in, or was in last; null: none is known. */
    public @Nullable String site() {
      return summary != null ? summary.site() : absence == null ? null : absence.site();
    }

    /** Whether the address has turned out to be one of this director. */
    public boolean isItself() {
      return absence != null && absence.itself();
    }

    /** For messages: {@code lb2 (192.0.2.2)}, or the address alone. */
    public String label() {
      return name() == null
          ? Addresses.text(address)
          : name() + " (" + Addresses.text(address) + ")";
    }
  }

  /**
   * A director that cannot be reached.
   *
   * @param name by which it called itself last; null: it never did
   * @param site that it was in last; null: none is known
   * @param since as far as this daemon knows
   * @param refused the cause is a key or a version, so it may well be alive
   * @param itself the address is one of this director
   */
  public record Absence(
      @Nullable String name,
      @Nullable String site,
      Instant since,
      boolean refused,
      boolean itself) {
    /** How the reason begins if the machine answers, but no daemon listens. */
    public static final String PORT_CLOSED = "nothing listens at its TCP port ";
  }
}
