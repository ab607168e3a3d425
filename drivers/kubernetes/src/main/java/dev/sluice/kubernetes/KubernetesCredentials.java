package dev.sluice.kubernetes;

import java.time.Instant;

/**
 * The bearer token or client certificate with which sluice authenticates to the Kubernetes API
 * server. Each string may be empty.
 *
 * @param certificate the client certificate as PEM
 * @param key the private key as PEM
 * @param expires when the credentials expire, or {@link Instant#MAX} if they do not
 */
record KubernetesCredentials(String token, String certificate, String key, Instant expires) {
  boolean isEmpty() {
    return token.isEmpty() && certificate.isEmpty();
  }

  @Override
  public String toString() {
    return "(secret)";
  }
}
