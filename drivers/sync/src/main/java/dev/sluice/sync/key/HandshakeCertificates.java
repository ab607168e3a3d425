package dev.sluice.sync.key;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificates that both sides of one handshake show and accept. The accepting side shows a key
 * that both have, the connecting side answers with the same.
 */
final class HandshakeCertificates {
  private final ClusterKeys keys;
  private volatile @Nullable ClusterKey common;
  private volatile boolean begun;
  private volatile String refusal = "";

  HandshakeCertificates(ClusterKeys keys) {
    this.keys = keys;
  }

  /** Why the other side was refused; empty: it was not. */
  String refusal() {
    return refusal;
  }

  /** Whether the other side has sent a valid part of a handshake. */
  boolean begun() {
    return begun;
  }

  X509ExtendedKeyManager keyManager() {
    return new Shown();
  }

  X509ExtendedTrustManager trustManager() {
    return new Seen();
  }

  private String otherKey() {
    return "it has a different key from "
        + keys.file()
        + ": copy one director's file to all, and reload";
  }

  /** The accepting side's choice: {@code names} are what the other side asks for. */
  private ClusterKey choose(List<SNIServerName> names) {
    begun = true;
    ClusterKey both = KeyNames.common(names, keys.keys());
    if (both == null) {
      // The other side gets an unknown key, so that its log can name the reason.
      refusal =
          KeyNames.askFor(names) ? otherKey() : "it is not a director: it does not request a key";
      return keys.keys().getLast();
    }
    return both;
  }

  private void judge(X509Certificate[] chain) throws CertificateException {
    begun = true;
    if (!keys.accepts(chain)) {
      refusal = otherKey();
      throw new CertificateException(refusal);
    }
    common =
        keys.keys().stream().filter(k -> k.certificate().equals(chain[0])).findFirst().orElse(null);
  }

  private final class Shown extends X509ExtendedKeyManager {
    private @Nullable ClusterKey chosen;

    @Override
    public @Nullable String chooseClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
      ClusterKey key = common;
      return key != null && List.of(types).contains(key.secret().getAlgorithm()) ? key.id() : null;
    }

    @Override
    public @Nullable String chooseServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
      if (chosen == null
          && socket instanceof SSLSocket tls
          && tls.getHandshakeSession() instanceof ExtendedSSLSession session) {
        chosen = choose(session.getRequestedServerNames());
      }
      ClusterKey key = chosen;
      return key != null && type.equals(key.secret().getAlgorithm()) ? key.id() : null;
    }

    private @Nullable ClusterKey find(String id) {
      return keys.keys().stream().filter(k -> k.id().equals(id)).findFirst().orElse(null);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
      ClusterKey key = find(alias);
      return key == null ? null : new X509Certificate[] {key.certificate()};
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
      ClusterKey key = find(alias);
      return key == null ? null : key.secret();
    }

    @Override
    public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
      return null;
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
      return null;
    }
  }

  /**
   * Accepts certificates of our keys. It extends the JDK's extended trust manager, to which the JDK
   * adds no checks of names, dates and algorithms.
   */
  private final class Seen extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      judge(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      judge(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      judge(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      judge(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      judge(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      judge(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
