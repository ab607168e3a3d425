package dev.sluice.http;

import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/** Files with a certificate and its key; equal ones name the same files. */
public interface CertificateSource {
  /**
   * What a server shows.
   *
   * @param chain its certificate, then those of the authorities between
   */
  record Identity(List<X509Certificate> chain, PrivateKey key) {
    public Identity {
      chain = List.copyOf(chain);
    }
  }

  /** Something that differs once the files have changed; reads none of them. */
  Object version();

  /**
   * Reads the files.
   *
   * @throws IOException they give nothing to show; the message says which one, and why
   */
  Identity read() throws IOException;

  /** A warning when a certificate has expired, or soon will; empty: none. */
  Optional<String> validity(X509Certificate certificate);
}
