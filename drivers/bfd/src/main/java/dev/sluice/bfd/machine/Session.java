package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.ControlPacket;
import org.jspecify.annotations.Nullable;

/**
 * A session's state: the variables of RFC 5880 6.8.1 and its deadlines. Only {@link BfdMachine}
 * changes it, in place. Times are nanoseconds.
 */
public final class Session {
  /** No deadline. */
  public static final long NONE = Long.MAX_VALUE;

  static final long MICRO = 1_000L;

  BfdSettings settings;
  final int discriminator;
  BfdState state;
  BfdDiagnostic diagnostic;

  /** The intervals in our packets. */
  long advertisedTx;

  long advertisedRx;

  /** The intervals in force: while a change waits for the peer's answer, the old ones. */
  long txInForce;

  long rxInForce;

  boolean polling;

  /** An interval changed while a poll ran, whose answer may be to the old one. */
  boolean pollAgain;

  Peer peer = new Peer();

  long heardAt;

  /** Since when the peer's silence counts. */
  long silentSince;

  long sentAt;
  long sendAt;
  long detectAt = NONE;

  /** The interval that {@link #sendAt} was reckoned with. */
  long pacedBy;

  /** How long we stood still since the peer was heard. */
  long stoodStill;

  /** Whether this silence was doubted already because packets were lost in it. */
  boolean doubted;

  private long random;
  private @Nullable ControlPacket sent;
  private SessionAction.@Nullable Send sentAs;

  /** The peer's variables, from its last packet. */
  static final class Peer {
    int discriminator;
    BfdState state = BfdState.DOWN;
    int diagnostic;
    boolean demand;
    int multiplier;
    long minTx;
    long minRx = MICRO;
    long minEchoRx;
  }

  /**
   * A session that speaks at once, unless it is passive.
   *
   * @param discriminator not 0, and no other session's
   * @param seed of the jitter, any number
   */
  public Session(BfdSettings settings, int discriminator, long seed, long nowNanos) {
    this.settings = settings;
    this.discriminator = discriminator;
    this.random = seed == 0 ? 1 : seed;
    this.state = settings.adminDown() ? BfdState.ADMIN_DOWN : BfdState.DOWN;
    this.diagnostic = settings.adminDown() ? BfdDiagnostic.ADMIN_DOWN : BfdDiagnostic.NONE;
    this.advertisedTx = wantedTx();
    this.advertisedRx = wantedRx();
    this.txInForce = advertisedTx;
    this.rxInForce = advertisedRx;
    this.heardAt = nowNanos;
    this.sentAt = nowNanos;
    this.pacedBy = txInterval();
    this.sendAt = settings.passive() ? NONE : nowNanos;
  }

  /** Desired Min TX Interval: slow unless Up. */
  long wantedTx() {
    return state == BfdState.UP
        ? settings.pace().minTx().toNanos()
        : Math.max(settings.pace().idleTx().toNanos(), settings.pace().minTx().toNanos());
  }

  /** Required Min RX Interval. */
  long wantedRx() {
    return settings.pace().minRx().toNanos();
  }

  /** An interval shortened by a random part, as RFC 5880 6.8.7 demands. */
  long jittered(long interval) {
    random ^= random << 13;
    random ^= random >>> 7;
    random ^= random << 17;
    // With multiplier 1 a packet shall not come after the peer's detection time.
    long span = settings.pace().multiplier() == 1 ? interval * 15 / 100 : interval / 4;
    return interval - interval / 4 + ((span * (random >>> 48)) >>> 16);
  }

  /** The packet to be sent; in the steady state the same object again. */
  public ControlPacket packet(SessionAction.Send as) {
    ControlPacket last = sent;
    if (last == null || sentAs != as || !says(last)) {
      last =
          new ControlPacket(
              diagnostic.wire(),
              state,
              as == SessionAction.Send.POLL,
              as == SessionAction.Send.FINAL,
              /* independent= */ false,
              /* demand= */ false,
              settings.pace().multiplier(),
              discriminator,
              peer.discriminator,
              advertisedTx / MICRO,
              advertisedRx / MICRO,
              settings.pace().minEchoRx().toNanos() / MICRO);
      sent = last;
      sentAs = as;
    }
    return last;
  }

  private boolean says(ControlPacket packet) {
    return packet.state() == state
        && packet.diagnostic() == diagnostic.wire()
        && packet.yours() == peer.discriminator
        && packet.multiplier() == settings.pace().multiplier()
        && packet.minTxMicros() == advertisedTx / MICRO
        && packet.minRxMicros() == advertisedRx / MICRO
        && packet.minEchoMicros() == settings.pace().minEchoRx().toNanos() / MICRO;
  }

  // --- for others -------------------------------------------------------------------------------

  /** The settings in force. */
  public BfdSettings settings() {
    return settings;
  }

  /** Ours; the same for the session's whole life. */
  public int discriminator() {
    return discriminator;
  }

  public BfdState state() {
    return state;
  }

  /** Why it left Up last; {@link BfdDiagnostic#NONE} while Up. */
  public BfdDiagnostic diagnostic() {
    return diagnostic;
  }

  /** The peer's discriminator; 0: not known. */
  public int peerDiscriminator() {
    return peer.discriminator;
  }

  /** The state in the peer's last packet. */
  public BfdState peerState() {
    return peer.state;
  }

  /** The diagnostic in the peer's last packet. */
  public BfdDiagnostic peerDiagnostic() {
    return BfdDiagnostic.of(peer.diagnostic);
  }

  /** The peer's detection multiplier; 0: not heard. */
  public int peerMultiplier() {
    return peer.multiplier;
  }

  /** Nanoseconds between our packets, before jitter. */
  public long txInterval() {
    return Math.max(txInForce, peer.minRx);
  }

  /** Nanoseconds between the peer's packets at most; 0: it was not heard. */
  public long rxInterval() {
    return peer.multiplier == 0 ? 0 : Math.max(rxInForce, peer.minTx);
  }

  /** Nanoseconds of silence after which the peer counts as lost; 0: it was not heard. */
  public long detectionNanos() {
    return peer.multiplier * rxInterval();
  }

  /** When the peer was last heard; the session's start where it never was. */
  public long heardNanos() {
    return heardAt;
  }

  /** When the peer counts as lost unless it is heard before; {@link #NONE}: it is lost already. */
  public long silenceEndsNanos() {
    return detectAt;
  }

  /** When it wants {@link SessionEvent.TimerExpired}; {@link #NONE}: never. */
  public long deadlineNanos() {
    return Math.min(sendAt, detectAt);
  }
}
