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
 * TLS with the certificate of some files. When they change, later connections see the new one; if
 * that cannot be used, the one before stays.
 */
public final class ServerTls {
  /** A name's kind in a certificate: a host's. */
  private static final int HOST_NAME = 2;

  /** Sessions that may be taken up again; with TLS 1.3 the clients keep them. */
  private static final int SESSIONS = 200;

  /**
   * Named, because the daemon permits checks by TLS more than is safe for a secret, and that holds
   * for the whole process.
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

  /** Two, as a handshake may have begun with the one before. */
  private volatile Identity shown;

  private volatile Identity before;

  /** The files as they were at the last look, and when they were read. */
  private Object seen;

  private Object read;

  /** Why the newest files are not in use; empty: they are. */
  private String fault = "";

  /**
   * Reads the files.
   *
   * @throws IOException as {@link CertificateSource#read}
   */
  public ServerTls(CertificateSource source) throws IOException {
    this.source = source;
    this.seen = source.version();
    this.read = seen;
    this.shown = source.read();
    this.before = shown;
    try {
      context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {new Shown()}, null, null);
      context.getServerSessionContext().setSessionCacheSize(SESSIONS);
    } catch (GeneralSecurityException e) {
      throw new IOException("this Java runtime has no TLS: " + e.getMessage(), e);
    }
  }

  /** Reads changed files, once they no longer change: certificate and key are written in turn. */
  public void refresh() {
    Object now = source.version();
    if (now.equals(seen) && !now.equals(read)) {
      read = now;
      try {
        Identity next = source.read();
        before = shown;
        shown = next;
        fault = "";
      } catch (IOException e) {
        fault = e.getMessage() + "; the previous certificate stays in use";
      }
    }
    seen = now;
  }

  /** What is wrong with the files; empty: nothing. */
  public String fault() {
    return fault.isEmpty() ? source.validity(shown.chain().getFirst()).orElse("") : fault;
  }

  /** The host names of the certificate, in lower case. */
  List<String> names() {
    var names = new ArrayList<String>();
    try {
      Collection<List<?>> all = shown.chain().getFirst().getSubjectAlternativeNames();
      for (List<?> name : all == null ? List.<List<?>>of() : all) {
        if (name.getFirst().equals(HOST_NAME)) {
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

  private final class Shown extends X509ExtendedKeyManager {
    /** An identity's name: another one for each. */
    private static String alias(Identity identity) {
      return Integer.toHexString(System.identityHashCode(identity));
    }

    private Identity find(String alias) {
      Identity old = before;
      return alias(old).equals(alias) ? old : shown;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      Identity now = shown;
      return now.key().getAlgorithm().equals(type) ? alias(now) : null;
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
