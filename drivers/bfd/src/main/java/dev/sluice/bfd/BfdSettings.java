package dev.sluice.bfd;

import dev.sluice.bfd.codec.BfdAuthentication;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of one BFD session.
 *
 * @param name the name in reports and events; renaming a session does not disturb it
 * @param passive whether the session sends nothing until it has received a packet from the peer
 * @param adminDown whether the session is kept in AdminDown, which the peer does not treat as a
 *     failure
 */
public record BfdSettings(
    String name,
    Endpoints ends,
    Timing timing,
    Hops hops,
    boolean passive,
    boolean adminDown,
    BfdAuthentication authentication) {
  /** The minimum transmit interval of a session that is not Up (RFC 5880 6.8.3). */
  public static final Duration MIN_IDLE_TX_INTERVAL = Duration.ofSeconds(1);

  /** The highest detection multiplier, which has one byte in a packet. */
  public static final int MAX_MULTIPLIER = 255;

  private static final long MAX_MICROS = 0xffff_ffffL;

  /**
   * The endpoints, which identify a session.
   *
   * @param local our source address, or null to let the kernel choose
   * @param device the interface for sending and receiving, or null for any; IPv6 link-local peers
   *     require one
   * @param vrf the VRF device whose routing tables apply, or null for none or that of {@code
   *     device}
   * @param multihop whether the session uses UDP port 4784 (RFC 5883) instead of 3784
   */
  public record Endpoints(
      InetAddress peer,
      @Nullable InetAddress local,
      @Nullable String device,
      @Nullable String vrf,
      boolean multihop) {
    /**
     * Returns the endpoints for a directly connected peer. The routing table chooses the interface
     * and the source address.
     */
    public static Endpoints to(InetAddress peer) {
      return new Endpoints(peer, null, null, null, false);
    }
  }

  /**
   * The packet intervals and the detection multiplier.
   *
   * @param minTx the minimum interval between our packets while Up
   * @param minRx the minimum interval at which we can receive packets
   * @param idleTx the interval between our packets while not Up, at least one second
   * @param multiplier the number of our packets that may be lost until the peer declares the
   *     session down, 1 to 255
   * @param minEchoRx the minimum interval of echo packets that we return, or zero for no echo. It
   *     applies only where the kernel forwards packets, because forwarding is what returns them
   */
  public record Timing(
      Duration minTx, Duration minRx, Duration idleTx, int multiplier, Duration minEchoRx) {
    /**
     * Validates the intervals and the multiplier.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public Timing {
      require(within(minTx, 1) && within(minRx, 0), "min_tx or min_rx", minTx + ", " + minRx);
      require(within(idleTx, 1) && idleTx.compareTo(MIN_IDLE_TX_INTERVAL) >= 0, "idle_tx", idleTx);
      require(within(minEchoRx, 0), "the echo interval", minEchoRx);
      require(multiplier > 0 && multiplier <= MAX_MULTIPLIER, "the multiplier", multiplier);
    }

    private static boolean within(Duration interval, long minMicros) {
      long micros = interval.toSeconds() > MAX_MICROS ? -1 : interval.toNanos() / 1000;
      return micros >= minMicros && micros <= MAX_MICROS;
    }

    /**
     * Returns a timing with the same interval in both directions, one second while not Up, and no
     * echo.
     */
    public static Timing every(Duration interval, int multiplier) {
      return new Timing(interval, interval, MIN_IDLE_TX_INTERVAL, multiplier, Duration.ZERO);
    }

    /** Returns a copy that accepts no echo packets. */
    public Timing withoutEcho() {
      return new Timing(minTx, minRx, idleTx, multiplier, Duration.ZERO);
    }

    /**
     * Returns a copy whose multiplier is high enough that the peer tolerates this pause, as far as
     * {@link #MAX_MULTIPLIER} allows. The pause may begin just before a packet is due.
     *
     * @param intervalNanos the negotiated interval between our packets, which the peer multiplies
     */
    public Timing tolerating(Duration pause, long intervalNanos) {
      long needed = Math.ceilDiv(pause.toNanos(), intervalNanos) + 1;
      return new Timing(
          minTx, minRx, idleTx, Math.clamp(needed, multiplier, MAX_MULTIPLIER), minEchoRx);
    }
  }

  /**
   * The TTL or hop limit of the session's packets.
   *
   * @param sent the TTL of the packets that we send, 1 to 255
   * @param minReceived the lowest TTL that we accept; 0 disables the check
   */
  public record Hops(int sent, int minReceived) {
    /**
     * The TTLs of a single-hop session. Only a host on the same link can deliver a packet with TTL
     * 255 (RFC 5881 5).
     */
    public static final Hops SINGLE = new Hops(255, 255);

    /**
     * Validates the TTLs.
     *
     * @throws IllegalArgumentException if a TTL is out of range
     */
    public Hops {
      require(
          sent > 0 && sent < 256 && minReceived >= 0 && minReceived < 256,
          "the TTL",
          sent + ", " + minReceived);
    }
  }

  private static void require(boolean fits, String what, Object value) {
    if (!fits) {
      throw new IllegalArgumentException("BFD: " + what + " cannot be " + value);
    }
  }

  /**
   * Returns the settings of an active session without authentication. It sends TTL 255, and
   * requires that TTL from the peer unless it is multihop.
   */
  public static BfdSettings of(String name, Endpoints ends, Timing timing) {
    Hops hops = ends.multihop() ? new Hops(255, 0) : Hops.SINGLE;
    return new BfdSettings(
        name,
        ends,
        timing,
        hops,
        /* passive= */ false,
        /* adminDown= */ false,
        BfdAuthentication.none());
  }

  /** Returns a copy with the given timing. */
  public BfdSettings with(Timing other) {
    return new BfdSettings(name, ends, other, hops, passive, adminDown, authentication);
  }

  /** Returns a copy with the given TTLs. */
  public BfdSettings with(Hops other) {
    return new BfdSettings(name, ends, timing, other, passive, adminDown, authentication);
  }

  /** Returns a copy with the given authentication. */
  public BfdSettings with(BfdAuthentication other) {
    return new BfdSettings(name, ends, timing, hops, passive, adminDown, other);
  }

  /** Returns a copy with the passive role turned on or off. */
  public BfdSettings passive(boolean yes) {
    return new BfdSettings(name, ends, timing, hops, yes, adminDown, authentication);
  }

  /** Returns a copy with AdminDown turned on or off. */
  public BfdSettings adminDown(boolean yes) {
    return new BfdSettings(name, ends, timing, hops, passive, yes, authentication);
  }
}
