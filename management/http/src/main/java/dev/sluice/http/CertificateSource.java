package dev.sluice.http;

import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * Supplies the TLS certificate and private key of an HTTPS listener from files. The daemon
 * implements it, and the HTTP server polls {@link #version} to pick up renewed certificates. Two
 * sources must be equal if they name the same files, because the server uses them as map keys.
 */
public interface CertificateSource {
  /**
   * The certificate chain and private key of a TLS server.
   *
   * @param chain the server's certificate, followed by those of the intermediate authorities
   */
  record Identity(List<X509Certificate> chain, PrivateKey key) {
    public Identity {
      chain = List.copyOf(chain);
    }
  }

  /** Returns a value that changes whenever the files change, without reading their contents. */
  Object version();

  /**
   * Reads the files.
   *
   * @throws IOException if they contain no usable certificate and key; the message names the file
   *     and the reason
   */
  Identity read() throws IOException;

  /** Returns a warning if the certificate has expired or will expire soon. */
  Optional<String> validity(X509Certificate certificate);
}
