package dev.sluice.vrrp.copy;

import java.net.InetAddress;

/**
 * Decides whether IPv6 has failed between this director and a peer whose IPv6 adverts are copied
 * over IPv4 (rule V-96 in docs/development/vrrp.md). The copies would then keep a master in place
 * that its clients cannot reach.
 *
 * <p>Missing adverts prove nothing, because copies exist for networks that filter VRRP. The
 * evidence is neighbor discovery, which the peer's kernel answers in any version, and which no
 * firewall can drop without breaking IPv6. Only the VRRP thread uses this class.
 */
public final class Ipv6Reachability {
  private static final long PROBE_GAP_NANOS = 500_000_000L;
  private static final long FAILURE_NANOS = 3_000_000_000L;
  private static final int MIN_UNANSWERED_PROBES = 3;

  private final InetAddress address;
  private boolean worked;
  private boolean failed;
  private long probedAt = Long.MIN_VALUE / 2;

  /** The probes that copies without a direct advert have caused since the last sign of life. */
  private int unansweredProbes;

  private long firstUnansweredAt;

  /** Starts without any evidence about the source address of the peer's adverts. */
  public Ipv6Reachability(InetAddress address) {
    this.address = address;
  }

  public InetAddress address() {
    return address;
  }

  /** Returns whether IPv6 has worked and has failed since, so that no copies may be exchanged. */
  public boolean hasFailed() {
    return failed;
  }

  /** Records a neighbor advertisement for the peer's address. */
  public void onAnswer() {
    worked = true;
    onDirectAdvert();
  }

  /** Records an advert that has arrived over IPv6. */
  public void onDirectAdvert() {
    failed = false;
    unansweredProbes = 0;
  }

  /**
   * Records a copy, and returns whether to send a neighbor solicitation now.
   *
   * @param alone whether the advert has not also arrived over IPv6
   */
  public boolean onCopy(boolean alone, long intervalNanos, long nowNanos) {
    // Probes that were sent before a pause in the copies may have gone to a dead host.
    if (nowNanos - probedAt > PROBE_GAP_NANOS + 3 * intervalNanos) {
      unansweredProbes = 0;
    }
    failed |=
        worked
            && alone
            && unansweredProbes >= MIN_UNANSWERED_PROBES
            && nowNanos - firstUnansweredAt >= FAILURE_NANOS;
    if ((worked && !alone) || !pollProbe(nowNanos)) {
      return false;
    }
    if (alone && unansweredProbes++ == 0) {
      firstUnansweredAt = nowNanos;
    }
    return true;
  }

  /** Returns whether to send a neighbor solicitation now, to find out if a failure has ended. */
  public boolean pollRecoveryProbe(long nowNanos) {
    return failed && pollProbe(nowNanos);
  }

  private boolean pollProbe(long nowNanos) {
    if (nowNanos - probedAt < PROBE_GAP_NANOS) {
      return false;
    }
    probedAt = nowNanos;
    return true;
  }
}
