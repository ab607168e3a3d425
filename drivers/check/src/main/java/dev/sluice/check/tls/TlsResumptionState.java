package dev.sluice.check.tls;

import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Controls TLS session resumption for one health check. Resuming saves both sides the signature and
 * its verification. It does not prove that the server still has its key or that its certificate is
 * still valid, so a full handshake is forced once a minute and after every failure.
 *
 * <p>Each {@code RunningCheck} that uses TLS has one. Confined to the check thread.
 */
public final class TlsResumptionState {
  /** The maximum time between two full handshakes. */
  static final long FULL_HANDSHAKE_INTERVAL_NANOS = 60_000_000_000L;

  /** The placeholder for checks without TLS, which never use it. */
  public static final TlsResumptionState NONE = new TlsResumptionState();

  private static int lastCacheKey;

  /** The key of the session to resume, or 0 if the next handshake must be a full one. */
  private int cacheKey;

  private long sinceNanos;
  private @Nullable SSLSession last;
  private boolean required;

  /**
   * Returns the number to pass to the {@code SSLEngine} as the peer's port. The JDK caches sessions
   * by host and port, so a new number forces a full handshake.
   *
   * @param nowNanos the time on a monotonic clock
   */
  public int cacheKey(long nowNanos) {
    if (cacheKey == 0 || nowNanos - sinceNanos >= FULL_HANDSHAKE_INTERVAL_NANOS) {
      cacheKey = next();
      sinceNanos = nowNanos;
    }
    return cacheKey;
  }

  /**
   * Records the session of a completed handshake, and invalidates the previous one. With TLS 1.3
   * each connection has a new session, and the JDK would otherwise keep them all, at a kilobyte
   * each.
   */
  @SuppressWarnings("ReferenceEquality") // With TLS 1.2, a resumed session is the same object.
  public void onHandshakeComplete(SSLSession session) {
    if (last != null && last != session) {
      last.invalidate();
    }
    last = session;
  }

  /** Forces a full handshake after a failure, which the resumed session may have caused. */
  public void forceFullHandshake() {
    cacheKey = 0;
  }

  /** Returns whether the last login passed, at a database that had refused it without TLS. */
  public boolean isRequired() {
    return required;
  }

  public void setRequired(boolean required) {
    this.required = required;
  }

  /** Releases the session when the check has ended. */
  public void end() {
    if (last != null) {
      last.invalidate();
      last = null;
    }
  }

  private static synchronized int next() {
    lastCacheKey = lastCacheKey == Integer.MAX_VALUE ? 1 : lastCacheKey + 1;
    return lastCacheKey;
  }
}
