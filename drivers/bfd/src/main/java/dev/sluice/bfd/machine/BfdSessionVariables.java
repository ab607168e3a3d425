package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdControlPacket;
import org.jspecify.annotations.Nullable;

/**
 * The mutable protocol state of one BFD session: the variables of RFC 5880 6.8.1, and the deadlines
 * for sending and for failure detection. Only {@link BfdStateMachine} changes the state, on the
 * thread of the {@link BfdSessionTable}. All times and intervals are in nanoseconds.
 */
public final class BfdSessionVariables {
  /** The deadline of a timer that is not running. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  static final long NANOS_PER_MICRO = 1_000L;

  BfdSettings settings;
  final int discriminator;
  BfdState state;
  BfdDiagnostic diagnostic;

  /** The intervals in our packets. */
  long advertisedTx;

  long advertisedRx;

  /** The detection multiplier in our packets. */
  int advertisedMultiplier;

  /**
   * The intervals in effect. They can lag behind the advertised ones until the peer's Final
   * arrives.
   */
  long activeTx;

  long activeRx;

  boolean polling;

  /**
   * Whether an interval or the multiplier changed during a Poll Sequence, so that the next Final
   * may refer to the old value.
   */
  boolean pollAgain;

  Peer peer = new Peer();

  long receivedAt;

  /** The time from which the detection timer runs. */
  long silentSince;

  long sentAt;
  long sendAt;
  long detectAt = NO_DEADLINE;

  /** The transmit interval from which {@link #sendAt} was computed. */
  long scheduledInterval;

  /** How long this daemon has stalled since the peer's last packet. */
  long stalledNanos;

  /**
   * Whether the detection timer has been restarted for a socket overflow since the peer's last
   * packet.
   */
  boolean detectionExtended;

  private long random;
  private @Nullable BfdControlPacket sent;
  private BfdSessionAction.@Nullable Send sentAs;

  /** The peer's variables, from its last packet. */
  static final class Peer {
    int discriminator;
    BfdState state = BfdState.DOWN;
    int diagnostic;
    boolean demand;
    int multiplier;
    long minTx;
    long minRx = NANOS_PER_MICRO;
    long minEchoRx;
  }

  /**
   * Creates a session whose first packet is due immediately, unless it is passive.
   *
   * @param discriminator the local discriminator, which must be unique and not 0
   * @param seed any number, as the seed of the jitter
   */
  public BfdSessionVariables(BfdSettings settings, int discriminator, long seed, long nowNanos) {
    this.settings = settings;
    this.discriminator = discriminator;
    this.random = seed == 0 ? 1 : seed;
    this.state = settings.adminDown() ? BfdState.ADMIN_DOWN : BfdState.DOWN;
    this.diagnostic = settings.adminDown() ? BfdDiagnostic.ADMIN_DOWN : BfdDiagnostic.NONE;
    this.advertisedTx = desiredMinTx();
    this.advertisedRx = requiredMinRx();
    this.advertisedMultiplier = settings.timing().multiplier();
    this.activeTx = advertisedTx;
    this.activeRx = advertisedRx;
    this.receivedAt = nowNanos;
    this.sentAt = nowNanos;
    this.scheduledInterval = txInterval();
    this.sendAt = settings.passive() ? NO_DEADLINE : nowNanos;
  }

  /**
   * Returns the Desired Min TX Interval, which is at least the slow idle interval unless the
   * session is Up.
   */
  long desiredMinTx() {
    return state == BfdState.UP
        ? settings.timing().minTx().toNanos()
        : Math.max(settings.timing().idleTx().toNanos(), settings.timing().minTx().toNanos());
  }

  /** Returns the Required Min RX Interval. */
  long requiredMinRx() {
    return settings.timing().minRx().toNanos();
  }

  /** Returns the interval reduced by a random 0 to 25%, as RFC 5880 6.8.7 requires. */
  long jittered(long interval) {
    // Advance the xorshift64 generator.
    random ^= random << 13;
    random ^= random >>> 7;
    random ^= random << 17;
    // With multiplier 1, use at most 90% of the interval, so that the packet arrives within the
    // peer's detection time.
    long span = settings.timing().multiplier() == 1 ? interval * 15 / 100 : interval / 4;
    return interval - interval / 4 + ((span * (random >>> 48)) >>> 16);
  }

  /** Returns the packet to send. Reuses the previous object if no field has changed. */
  public BfdControlPacket packet(BfdSessionAction.Send as) {
    BfdControlPacket last = sent;
    if (last == null || sentAs != as || !isCurrent(last)) {
      last =
          new BfdControlPacket(
              diagnostic.wire(),
              state,
              as == BfdSessionAction.Send.POLL,
              as == BfdSessionAction.Send.FINAL,
              /* independent= */ false,
              /* demand= */ false,
              advertisedMultiplier,
              discriminator,
              peer.discriminator,
              advertisedTx / NANOS_PER_MICRO,
              advertisedRx / NANOS_PER_MICRO,
              settings.timing().minEchoRx().toNanos() / NANOS_PER_MICRO);
      sent = last;
      sentAs = as;
    }
    return last;
  }

  private boolean isCurrent(BfdControlPacket packet) {
    return packet.state() == state
        && packet.diagnostic() == diagnostic.wire()
        && packet.yours() == peer.discriminator
        && packet.multiplier() == advertisedMultiplier
        && packet.minTxMicros() == advertisedTx / NANOS_PER_MICRO
        && packet.minRxMicros() == advertisedRx / NANOS_PER_MICRO
        && packet.minEchoMicros() == settings.timing().minEchoRx().toNanos() / NANOS_PER_MICRO;
  }

  // --- accessors ---------------------------------------------------------------------------------

  /** Returns the active settings. */
  public BfdSettings settings() {
    return settings;
  }

  /** Returns the local discriminator, which never changes. */
  public int discriminator() {
    return discriminator;
  }

  public BfdState state() {
    return state;
  }

  /** Returns why the session last left Up, or {@link BfdDiagnostic#NONE} while it is Up. */
  public BfdDiagnostic diagnostic() {
    return diagnostic;
  }

  /** Returns the peer's discriminator, or 0 if it is unknown. */
  public int peerDiscriminator() {
    return peer.discriminator;
  }

  /** Returns the state in the peer's last packet. */
  public BfdState peerState() {
    return peer.state;
  }

  /** Returns the diagnostic in the peer's last packet. */
  public BfdDiagnostic peerDiagnostic() {
    return BfdDiagnostic.of(peer.diagnostic);
  }

  /** Returns the peer's detection multiplier, or 0 if the peer is unknown. */
  public int peerMultiplier() {
    return peer.multiplier;
  }

  /** Returns the nanoseconds between our packets, before jitter. */
  public long txInterval() {
    return Math.max(activeTx, peer.minRx);
  }

  /** Returns the maximum nanoseconds between the peer's packets, or 0 if the peer is unknown. */
  public long rxInterval() {
    return peer.multiplier == 0 ? 0 : Math.max(activeRx, peer.minTx);
  }

  /** Returns the detection time in nanoseconds, or 0 if the peer is unknown. */
  public long detectionNanos() {
    return peer.multiplier * rxInterval();
  }

  /** Returns when the peer's last packet arrived, or the session's start if none has. */
  public long lastReceivedNanos() {
    return receivedAt;
  }

  /** Returns when the detection timer expires, or {@link #NO_DEADLINE} if it is not running. */
  public long detectionDeadlineNanos() {
    return detectAt;
  }

  /**
   * Returns when the session next needs {@link BfdSessionInput.TimerExpired}, or {@link
   * #NO_DEADLINE}.
   */
  public long deadlineNanos() {
    return Math.min(sendAt, detectAt);
  }
}
