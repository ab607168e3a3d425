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
 * The key manager and trust manager for one TLS handshake between directors.
 *
 * <p>The accepting side presents a key that both sides have, which it finds from the key IDs in the
 * requested server name. The connecting side then presents the same key. Each side trusts only the
 * certificates of its own key file. {@link ClusterTlsHandshake} creates one instance per handshake,
 * and reads the reason for a refusal from it.
 */
final class HandshakeCertificates {
  private final ClusterKeys keys;
  private volatile @Nullable ClusterKey commonKey;
  private volatile boolean started;
  private volatile String refusalReason = "";

  HandshakeCertificates(ClusterKeys keys) {
    this.keys = keys;
  }

  /** Returns why the other side was refused, or an empty string if it was not. */
  String refusalReason() {
    return refusalReason;
  }

  /** Returns whether the other side has sent a valid part of a handshake. */
  boolean started() {
    return started;
  }

  X509ExtendedKeyManager keyManager() {
    return new ClusterKeyManager();
  }

  X509ExtendedTrustManager trustManager() {
    return new ClusterTrustManager();
  }

  private String differentKeyMessage() {
    return "it has a different key from "
        + keys.file()
        + ": copy one director's file to all, and reload";
  }

  /**
   * Chooses the key that the accepting side presents, given the server names that the connecting
   * side has requested.
   */
  private ClusterKey chooseServerKey(List<SNIServerName> names) {
    started = true;
    ClusterKey shared = SniKeyIds.findCommonKey(names, keys.keys());
    if (shared == null) {
      // Presents a key that the other side does not know, so that its log can also name the key
      // mismatch.
      refusalReason =
          SniKeyIds.isDirectorName(names)
              ? differentKeyMessage()
              : "it is not a director: it does not request a key";
      return keys.keys().getLast();
    }
    return shared;
  }

  private void validateChain(X509Certificate[] chain) throws CertificateException {
    started = true;
    if (!keys.accepts(chain)) {
      refusalReason = differentKeyMessage();
      throw new CertificateException(refusalReason);
    }
    commonKey =
        keys.keys().stream().filter(k -> k.certificate().equals(chain[0])).findFirst().orElse(null);
  }

  /** Selects the key that this side presents. A key's ID serves as its alias. */
  private final class ClusterKeyManager extends X509ExtendedKeyManager {
    private @Nullable ClusterKey chosen;

    @Override
    public @Nullable String chooseClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
      ClusterKey key = commonKey;
      return key != null && List.of(types).contains(key.privateKey().getAlgorithm())
          ? key.id()
          : null;
    }

    @Override
    public @Nullable String chooseServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
      if (chosen == null
          && socket instanceof SSLSocket tls
          && tls.getHandshakeSession() instanceof ExtendedSSLSession session) {
        chosen = chooseServerKey(session.getRequestedServerNames());
      }
      ClusterKey key = chosen;
      return key != null && type.equals(key.privateKey().getAlgorithm()) ? key.id() : null;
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
      return key == null ? null : key.privateKey();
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
   * Trusts only the certificates of the cluster's keys. It extends the JDK's extended trust
   * manager, because the JDK adds no checks of names, dates and algorithms to such a manager.
   */
  private final class ClusterTrustManager extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      validateChain(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      validateChain(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      validateChain(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      validateChain(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      validateChain(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      validateChain(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
