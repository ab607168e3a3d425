package dev.sluice.http;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one address on which the HTTP server listens, from the {@code api} block.
 *
 * @param names the host names, in lower case, that clients may use besides the address and the
 *     names in the certificate
 * @param certificate the certificate for TLS, which is not used on loopback; null for no TLS
 * @param plain whether health and metrics are served without TLS, even outside loopback
 * @param exporterNames whether the metrics always include the names of keepalived's exporters, even
 *     if the client does not request them
 */
public record HttpListenerConfig(
    InetAddress address,
    int port,
    List<String> names,
    @Nullable CertificateSource certificate,
    boolean plain,
    boolean exporterNames) {
  public HttpListenerConfig {
    names = List.copyOf(names);
  }

  /**
   * Creates a listener whose metrics include the exporters' names only if a client requests them.
   */
  public HttpListenerConfig(
      InetAddress address,
      int port,
      List<String> names,
      @Nullable CertificateSource certificate,
      boolean plain) {
    this(address, port, names, certificate, plain, false);
  }

  @Override
  public String toString() {
    return Addresses.endpoint(address, port);
  }
}
