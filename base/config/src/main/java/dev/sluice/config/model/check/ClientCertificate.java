package dev.sluice.config.model.check;

import org.jspecify.annotations.Nullable;

/**
 * The {@code SSL} block: the files of the client certificate, its key and the certificate authority
 * that checks with TLS use, and the key's password. A component is null if it is not configured.
 */
public record ClientCertificate(
    @Nullable String password,
    @Nullable String authority,
    @Nullable String certificate,
    @Nullable String key) {
  @Override
  public String toString() {
    return "ClientCertificate[authority=" + authority + ", certificate=" + certificate + "]";
  }
}
