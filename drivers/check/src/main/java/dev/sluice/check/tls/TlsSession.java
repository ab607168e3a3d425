package dev.sluice.check.tls;

import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The TLS session that a check resumes. Resuming spares both sides the signature and its
 * verification, but shows neither that the server still has its key nor that its certificate is
 * still valid. So once a minute, and after every failure, the handshake is made in full. The loop's
 * thread only.
 */
public final class TlsSession {
  /** Interval of full handshakes. */
  static final long FULL_AGAIN_NANOS = 60_000_000_000L;

  /** The session of checks without TLS, which never use it. */
  public static final TlsSession NONE = new TlsSession();

  private static int numbers;

  /** 0: the next handshake is in full. */
  private int number;

  private long sinceNanos;
  private @Nullable SSLSession last;

  /**
   * A number for the next connection's session. Java finds sessions by host and port: this takes
   * the port's place.
   *
   * @param nowNanos on a monotonic clock
   */
  public int number(long nowNanos) {
    if (number == 0 || nowNanos - sinceNanos >= FULL_AGAIN_NANOS) {
      number = next();
      sinceNanos = nowNanos;
    }
    return number;
  }

  /**
   * Takes the session that a handshake has made or resumed. With TLS 1.3 each connection has
   * another one, and Java would keep them all, a kilobyte each.
   */
  @SuppressWarnings("ReferenceEquality") // TLS 1.2 goes on with the very same
  public void took(SSLSession now) {
    if (last != null && last != now) {
      last.invalidate();
    }
    last = now;
  }

  /** Forgets the session after a failure, which it may have caused. */
  public void forget() {
    number = 0;
  }

  /** Releases the session when the check has ended. */
  public void end() {
    if (last != null) {
      last.invalidate();
      last = null;
    }
  }

  private static synchronized int next() {
    numbers = numbers == Integer.MAX_VALUE ? 1 : numbers + 1;
    return numbers;
  }
}
