package dev.sluice.bfd;

import dev.sluice.bfd.codec.BfdAuthentication;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A wanted session.
 *
 * @param name for people and events; another one does not disturb the session
 * @param passive says nothing before the peer was heard
 * @param adminDown held in AdminDown: the peer learns that this is no failure
 */
public record BfdSettings(
    String name,
    Ends ends,
    Pace pace,
    Hops hops,
    boolean passive,
    boolean adminDown,
    BfdAuthentication authentication) {
  /** RFC 5880 6.8.3: no session that is not Up sends more often. */
  public static final Duration SLOWEST = Duration.ofSeconds(1);

  private static final long MOST_MICROS = 0xffff_ffffL;

  /**
   * The two ends; with other ends it is another session.
   *
   * @param local our source address; null: the kernel's choice
   * @param device the interface to send and receive by; null: any. IPv6 link-local peers need it
   * @param vrf the VRF device whose tables count; null: none, or that of {@code device}
   * @param multihop by UDP port 4784 (RFC 5883), not 3784
   */
  public record Ends(
      InetAddress peer,
      @Nullable InetAddress local,
      @Nullable String device,
      @Nullable String vrf,
      boolean multihop) {
    /** A peer on a link of ours, wherever the routing table finds it. */
    public static Ends to(InetAddress peer) {
      return new Ends(peer, null, null, null, false);
    }
  }

  /**
   * How often packets are exchanged.
   *
   * @param minTx between packets that we send while Up
   * @param minRx between packets that we can take
   * @param idleTx between packets that we send while not Up; a second at least
   * @param multiplier after so many lost packets of ours the peer gives us up; 1 to 255
   * @param minEchoRx between echo packets that we return; zero: we return none. Has effect only
   *     where the kernel forwards packets, for that is how echo is returned
   */
  public record Pace(
      Duration minTx, Duration minRx, Duration idleTx, int multiplier, Duration minEchoRx) {
    /**
     * Checks the intervals and the multiplier.
     *
     * @throws IllegalArgumentException a value that no packet can carry
     */
    public Pace {
      demand(within(minTx, 1) && within(minRx, 0), "min_tx or min_rx", minTx + ", " + minRx);
      demand(within(idleTx, 1) && idleTx.compareTo(SLOWEST) >= 0, "idle_tx", idleTx);
      demand(within(minEchoRx, 0), "the echo interval", minEchoRx);
      demand(multiplier > 0 && multiplier < 256, "the multiplier", multiplier);
    }

    private static boolean within(Duration interval, long leastMicros) {
      long micros = interval.toSeconds() > MOST_MICROS ? -1 : interval.toNanos() / 1000;
      return micros >= leastMicros && micros <= MOST_MICROS;
    }

    /** One interval both ways, a second while not Up, no echo. */
    public static Pace every(Duration interval, int multiplier) {
      return new Pace(interval, interval, SLOWEST, multiplier, Duration.ZERO);
    }
  }

  /**
   * TTL or hop limit.
   *
   * @param sent of what we send, 1 to 255
   * @param least of what we take; 0: not checked
   */
  public record Hops(int sent, int least) {
    /** RFC 5881 5: nobody beyond the link can send such packets. */
    public static final Hops SINGLE = new Hops(255, 255);

    /**
     * Checks the TTLs.
     *
     * @throws IllegalArgumentException a number that no packet can carry
     */
    public Hops {
      demand(sent > 0 && sent < 256 && least >= 0 && least < 256, "the TTL", sent + ", " + least);
    }
  }

  private static void demand(boolean fits, String what, Object value) {
    if (!fits) {
      throw new IllegalArgumentException("BFD: " + what + " cannot be " + value);
    }
  }

  /** An active session without authentication: TTL 255 sent, and demanded unless multihop. */
  public static BfdSettings of(String name, Ends ends, Pace pace) {
    Hops hops = ends.multihop() ? new Hops(255, 0) : Hops.SINGLE;
    return new BfdSettings(
        name,
        ends,
        pace,
        hops,
        /* passive= */ false,
        /* adminDown= */ false,
        BfdAuthentication.none());
  }

  /** With other intervals. */
  public BfdSettings with(Pace other) {
    return new BfdSettings(name, ends, other, hops, passive, adminDown, authentication);
  }

  /** With other TTLs. */
  public BfdSettings with(Hops other) {
    return new BfdSettings(name, ends, pace, other, passive, adminDown, authentication);
  }

  /** With authentication. */
  public BfdSettings with(BfdAuthentication other) {
    return new BfdSettings(name, ends, pace, hops, passive, adminDown, other);
  }

  /** In the passive role, or not. */
  public BfdSettings passive(boolean yes) {
    return new BfdSettings(name, ends, pace, hops, yes, adminDown, authentication);
  }

  /** In AdminDown, or no longer. */
  public BfdSettings adminDown(boolean yes) {
    return new BfdSettings(name, ends, pace, hops, passive, yes, authentication);
  }
}
