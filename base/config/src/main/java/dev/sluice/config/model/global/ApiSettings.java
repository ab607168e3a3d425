package dev.sluice.config.model.global;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code api}: the addresses at which the daemon answers by HTTP. */
public record ApiSettings(List<Listener> listeners) {
  public ApiSettings {
    listeners = List.copyOf(listeners);
  }

  /**
   * An address with what its block says.
   *
   * @param certificate file of the chain that TLS shows; null: no TLS
   * @param key file of its key; null: as {@code certificate}
   * @param plain health and metrics are open without TLS, also outside loopback
   * @param names by which clients may call this machine, besides its address
   * @param exporterMetrics the metrics also have the names of keepalived's exporters
   */
  public record Listener(
      InetAddress address,
      int port,
      @Nullable String certificate,
      @Nullable String key,
      boolean plain,
      List<String> names,
      boolean exporterMetrics) {
    public Listener {
      names = List.copyOf(names);
    }

    /** Whether it may be opened: by HTTP there, or with TLS, or for health and metrics only. */
    public boolean permitted() {
      return address.isLoopbackAddress() || certificate != null || plain;
    }
  }
}
