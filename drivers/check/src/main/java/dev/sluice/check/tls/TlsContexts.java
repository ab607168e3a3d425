package dev.sluice.check.tls;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.pem.Identity;
import dev.sluice.config.pem.PemException;
import dev.sluice.config.pem.SystemTrust;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Makes the TLS contexts of checks. A server's certificate is verified only where the configuration
 * requires it: a check asks whether the service answers, and a director often knows it by an
 * address that no certificate names. Where the configuration has a client certificate, it is shown
 * to servers that ask. The loop's thread only.
 */
public final class TlsContexts {
  private static final System.Logger LOG = System.getLogger(TlsContexts.class.getName());
  private static final String ALIAS = "client";

  private static final int RESUMED_SECONDS =
      (int) TimeUnit.NANOSECONDS.toSeconds(TlsSession.FULL_AGAIN_NANOS);

  private final Map<Wanted, SSLContext> contexts = new HashMap<>();

  /**
   * The contexts made from the previous version of the files: a file may be half written when it is
   * read again.
   */
  private final Map<Wanted, SSLContext> before = new HashMap<>();

  private record Wanted(@Nullable ClientCertificate certificate, boolean verify) {}

  /** The context without a client certificate. */
  public static SSLContext plain() {
    return Plain.CONTEXT;
  }

  /**
   * The context with this client certificate; null, or one that cannot be read: without.
   *
   * @param verify whether the server's must be valid
   */
  public SSLContext of(@Nullable ClientCertificate certificate, boolean verify) {
    return certificate == null && !verify
        ? plain()
        : contexts.computeIfAbsent(new Wanted(certificate, verify), this::made);
  }

  /** Reads the files again when next asked. */
  public void forget() {
    before.putAll(contexts);
    contexts.clear();
  }

  private SSLContext made(Wanted wanted) {
    TlsAlgorithms.allow();
    ClientCertificate from = wanted.certificate;
    SSLContext last = before.remove(wanted);
    String authorities = from == null ? null : from.authority();
    TrustManager trust = new TrustEveryone();
    if (wanted.verify) {
      try {
        trust = new TrustForName(authorities(authorities));
      } catch (PemException | GeneralSecurityException | IOException e) {
        complain(e, last, "no server certificate is trusted");
        if (last != null) {
          return last;
        }
        // Trust nobody: a certificate that is to be verified must not pass unverified.
        trust = new TrustNobody();
      }
    }
    if (from == null || from.certificate() == null) {
      return create(null, trust);
    }
    try {
      return create(new Ours(Identity.read(from)), trust);
    } catch (PemException e) {
      complain(e, last, "SSL_GET sends no client certificate");
      return last == null ? create(null, trust) : last;
    }
  }

  private static void complain(Exception why, @Nullable SSLContext last, String otherwise) {
    LOG.log(
        System.Logger.Level.ERROR,
        "{0}: {1}; fix the file or the SSL block, and reload",
        why.getMessage(),
        last == null ? otherwise : "the previous contents stay in use");
  }

  /** The authorities to trust; null: those of the system. */
  private static X509ExtendedTrustManager authorities(@Nullable String file)
      throws PemException, GeneralSecurityException, IOException {
    KeyStore store;
    if (file == null) {
      store = SystemTrust.store();
    } else {
      store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate each : Identity.certificates(file)) {
        store.setCertificateEntry("ca" + store.size(), each);
      }
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    if (factory.getTrustManagers()[0] instanceof X509ExtendedTrustManager trust) {
      return trust;
    }
    throw new GeneralSecurityException("this JDK verifies no certificates of TLS servers");
  }

  private static SSLContext create(@Nullable KeyManager ours, TrustManager trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          ours == null ? null : new KeyManager[] {ours},
          new TrustManager[] {trust},
          new SecureRandom());
      // Older sessions are never resumed.
      context.getClientSessionContext().setSessionTimeout(RESUMED_SECONDS);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(
          "this JDK has no TLS: SSL_GET cannot run; use a JDK with a complete java.base module", e);
    }
  }

  /** Holds the context without a client certificate, made when the first TLS check runs. */
  private static final class Plain {
    static final SSLContext CONTEXT;

    static {
      TlsAlgorithms.allow();
      CONTEXT = create(null, new TrustEveryone());
    }
  }

  /** Shows one certificate to every server that asks, whichever authorities it names. */
  private static final class Ours extends X509ExtendedKeyManager {
    private final Identity identity;

    Ours(Identity identity) {
      this.identity = identity;
    }

    private @Nullable String fitting(String[] types) {
      for (String type : types) {
        if (type.startsWith(identity.key().getAlgorithm())) {
          return ALIAS;
        }
      }
      return null;
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return fitting(types);
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return fitting(types);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return identity.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return identity.key();
    }

    @Override
    public String[] getClientAliases(String type, Principal @Nullable [] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
      return null;
    }

    @Override
    public @Nullable String chooseServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return null;
    }
  }

  /**
   * Accepts certificates that the authorities have signed, and if the check has a server name, only
   * those valid for it.
   */
  private static final class TrustForName extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager authorities;

    TrustForName(X509ExtendedTrustManager authorities) {
      this.authorities = authorities;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      authorities.checkServerTrusted(chain, type, engine);
      String host = engine.getPeerHost();
      if (host == null || host.isEmpty()) {
        return;
      }
      List<String> names = CertificateNames.of(chain[0]);
      if (names.stream().noneMatch(name -> CertificateNames.covers(name, host))) {
        throw new CertificateException(
            names.isEmpty()
                ? "the certificate has no host name, expected " + host
                : "the certificate is for " + String.join(", ", names) + ", expected " + host);
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      authorities.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      authorities.checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      authorities.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      authorities.checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      authorities.checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return authorities.getAcceptedIssuers();
    }
  }

  /** Accepts no certificate. */
  private static final class TrustNobody implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("the certificate authorities cannot be read");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("the certificate authorities cannot be read");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  /** Accepts any certificate. */
  private static final class TrustEveryone extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
