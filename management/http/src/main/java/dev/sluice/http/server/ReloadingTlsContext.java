package dev.sluice.http.server;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import dev.sluice.http.CertificateSource;
import dev.sluice.http.CertificateSource.Identity;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The TLS context of the HTTPS listeners that use one {@link CertificateSource}. It reloads the
 * certificate without a restart: after the files change, new connections get the new certificate.
 * If the new files cannot be used, the previous certificate stays in use.
 *
 * <p>The thread of {@code HttpApi} calls {@link #refresh} and {@link #fault} about once a second.
 * The request threads read the certificate concurrently during their handshakes.
 */
public final class ReloadingTlsContext {
  /** The type of a subject alternative name that is a DNS name. */
  private static final int SAN_TYPE_DNS = 2;

  /** The size of the cache for session resumption. With TLS 1.3 the clients store the sessions. */
  private static final int SESSION_CACHE_SIZE = 200;

  /**
   * The protocols are listed explicitly, because the daemon enables weak TLS settings for its
   * health checks. Those settings apply to the entire process, and are not safe for transmitting
   * tokens.
   */
  private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

  private static final String[] SUITES = {
    "TLS_AES_128_GCM_SHA256",
    "TLS_AES_256_GCM_SHA384",
    "TLS_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"
  };

  private static final String[] SIGNATURES = {
    "ecdsa_secp256r1_sha256",
    "ecdsa_secp384r1_sha384",
    "ecdsa_secp521r1_sha512",
    "ed25519",
    "ed448",
    "rsa_pss_rsae_sha256",
    "rsa_pss_rsae_sha384",
    "rsa_pss_rsae_sha512",
    "rsa_pkcs1_sha256",
    "rsa_pkcs1_sha384",
    "rsa_pkcs1_sha512"
  };

  private final CertificateSource source;
  private final SSLContext context;

  /**
   * The identity for new handshakes. The previous one is kept too, because a handshake may have
   * begun with it.
   */
  private volatile Identity current;

  private volatile Identity previous;

  /**
   * The version of the files at the last poll. The next field is the version that was last read.
   */
  private Object polledVersion;

  private Object loadedVersion;

  /** Why the newest files could not be loaded, or an empty string if they are in use. */
  private String fault = "";

  /**
   * Reads the files.
   *
   * @throws IOException as {@link CertificateSource#read}
   */
  public ReloadingTlsContext(CertificateSource source) throws IOException {
    this.source = source;
    this.polledVersion = source.version();
    this.loadedVersion = polledVersion;
    this.current = source.read();
    this.previous = current;
    try {
      context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {new ReloadingKeyManager()}, null, null);
      context.getServerSessionContext().setSessionCacheSize(SESSION_CACHE_SIZE);
    } catch (GeneralSecurityException e) {
      throw new IOException("this Java runtime has no TLS: " + e.getMessage(), e);
    }
  }

  /**
   * Reloads changed files once they have been stable for two polls, because the certificate and the
   * key are written one after the other.
   */
  public void refresh() {
    Object version = source.version();
    if (version.equals(polledVersion) && !version.equals(loadedVersion)) {
      loadedVersion = version;
      try {
        Identity next = source.read();
        previous = current;
        current = next;
        fault = "";
      } catch (IOException e) {
        fault = e.getMessage() + "; the previous certificate stays in use";
      }
    }
    polledVersion = version;
  }

  /**
   * Returns why the newest files are not in use, or else a warning about the certificate's
   * validity. The string is empty if there is no problem.
   */
  public String fault() {
    return fault.isEmpty() ? source.validity(current.chain().getFirst()).orElse("") : fault;
  }

  /** The host names of the certificate, in lower case. */
  List<String> names() {
    var names = new ArrayList<String>();
    try {
      Collection<List<?>> all = current.chain().getFirst().getSubjectAlternativeNames();
      for (List<?> name : all == null ? List.<List<?>>of() : all) {
        if (name.getFirst().equals(SAN_TYPE_DNS)) {
          names.add(String.valueOf(name.get(1)).toLowerCase(Locale.ROOT));
        }
      }
    } catch (CertificateParsingException e) {
      return List.of();
    }
    return names;
  }

  HttpsConfigurator configurator() {
    return new HttpsConfigurator(context) {
      @Override
      public void configure(HttpsParameters connection) {
        SSLParameters parameters = getSSLContext().getDefaultSSLParameters();
        parameters.setProtocols(PROTOCOLS);
        parameters.setCipherSuites(SUITES);
        parameters.setSignatureSchemes(SIGNATURES);
        connection.setSSLParameters(parameters);
      }
    };
  }

  private final class ReloadingKeyManager extends X509ExtendedKeyManager {
    /** Returns an alias that distinguishes an identity from the previous one. */
    private static String alias(Identity identity) {
      return Integer.toHexString(System.identityHashCode(identity));
    }

    private Identity find(String alias) {
      Identity old = previous;
      return alias(old).equals(alias) ? old : current;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      Identity identity = current;
      return identity.key().getAlgorithm().equals(type) ? alias(identity) : null;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return find(alias).chain().toArray(new X509Certificate[0]);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return find(alias).key();
    }

    @Override
    public @Nullable String chooseServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return null;
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return null;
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
}
