package dev.sluice.config.model.global;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code api} block: the addresses on which the daemon serves its HTTP API. */
public record ApiSettings(List<Listener> listeners) {
  public ApiSettings {
    listeners = List.copyOf(listeners);
  }

  /**
   * One address on which the API listens, with its options.
   *
   * @param certificate the file with the TLS certificate chain, or null for no TLS
   * @param key the file with the private key, or null if the certificate file contains it
   * @param plain whether health and metrics are served without TLS, even outside loopback
   * @param names the host names that clients may use besides the address
   * @param exporterMetrics whether the metrics are also published under the names of keepalived's
   *     exporters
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

    /**
     * Returns whether the listener may be opened. It must be on loopback, use TLS, or be declared
     * {@code plain}, which serves only health and metrics.
     */
    public boolean permitted() {
      return address.isLoopbackAddress() || certificate != null || plain;
    }
  }
}
