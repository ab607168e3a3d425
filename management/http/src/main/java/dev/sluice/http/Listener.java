package dev.sluice.http;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An address to answer at.
 *
 * @param names by which clients may call this machine, besides its address and what the certificate
 *     says; in lower case
 * @param certificate what TLS shows outside loopback; null: no TLS
 * @param plain health and metrics are open without TLS, also outside loopback
 * @param exporterNames the metrics also have the names of keepalived's exporters, unasked
 */
public record Listener(
    InetAddress address,
    int port,
    List<String> names,
    @Nullable CertificateSource certificate,
    boolean plain,
    boolean exporterNames) {
  public Listener {
    names = List.copyOf(names);
  }

  /** With metrics under our own names, unless a client asks for the others. */
  public Listener(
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
