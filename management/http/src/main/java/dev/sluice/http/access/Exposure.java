package dev.sluice.http.access;

import dev.sluice.http.Listener;
import org.jspecify.annotations.Nullable;

/** How far an address can be reached, and by which protocol. */
public enum Exposure {
  /** From this machine only, by HTTP. */
  LOOPBACK,
  /** From other machines, by HTTPS. */
  TLS,
  /** From other machines, by HTTP: health and metrics. */
  PLAIN;

  /** That of a listener; null: it must not be opened. */
  public static @Nullable Exposure of(Listener listener) {
    if (listener.address().isLoopbackAddress()) {
      return LOOPBACK;
    }
    if (listener.certificate() != null) {
      return TLS;
    }
    return listener.plain() ? PLAIN : null;
  }
}
