package dev.sluice.http.access;

import dev.sluice.http.HttpListenerConfig;
import org.jspecify.annotations.Nullable;

/**
 * From where an HTTP listener can be reached, and whether it uses TLS. {@link AccessPolicy} uses
 * this to decide which requests need a token.
 */
public enum ListenerExposure {
  /** The listener is reachable only from this host, by HTTP. */
  LOOPBACK,
  /** The listener is reachable from other hosts, by HTTPS. */
  TLS,
  /**
   * The listener is reachable from other hosts by plain HTTP, and serves only health and metrics.
   */
  PLAIN;

  /**
   * Returns the exposure of a listener. Returns null if the listener must not be opened, because
   * other hosts can reach it and it has neither a certificate nor {@code plain}.
   */
  public static @Nullable ListenerExposure of(HttpListenerConfig listener) {
    if (listener.address().isLoopbackAddress()) {
      return LOOPBACK;
    }
    if (listener.certificate() != null) {
      return TLS;
    }
    return listener.plain() ? PLAIN : null;
  }
}
