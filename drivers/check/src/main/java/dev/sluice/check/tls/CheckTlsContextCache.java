package dev.sluice.check.tls;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.pem.PemException;
import dev.sluice.config.pem.PemFileVersions;
import dev.sluice.config.pem.SystemTrustStore;
import dev.sluice.config.pem.TlsIdentity;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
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
 * Creates and caches the {@link SSLContext}s of health checks. Its methods are called on the check
 * thread. A thread of its own follows renewed files, because reading them may block.
 *
 * <p>A server's certificate is verified only if the configuration requires it. A check tests
 * whether the service responds, and the director often knows the server only by an address that no
 * certificate names. A configured client certificate is presented to every server that requests
 * one.
 */
public final class CheckTlsContextCache implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(CheckTlsContextCache.class.getName());
  private static final String ALIAS = "client";

  private static final int RESUMED_SECONDS =
      (int) Duration.ofNanos(TlsResumptionState.FULL_HANDSHAKE_INTERVAL_NANOS).toSeconds();

  private static final long POLL_INTERVAL_NANOS = 1_000_000_000L;
  private static final int RETRY_POLLS = 5;

  private final Map<CacheKey, Loaded> contexts = new ConcurrentHashMap<>();

  /** The contexts that have not been used since the last reload. */
  private final Map<CacheKey, Loaded> before = new ConcurrentHashMap<>();

  /**
   * How many more polls follow the files of {@link #before}. A reload may come with new files,
   * which a rare check must find loaded. Later, the files may be gone with their checks.
   */
  private final AtomicInteger pollsAfterReload = new AtomicInteger();

  private @Nullable Thread poller;
  private volatile boolean closed;

  private record CacheKey(@Nullable ClientCertificate certificate, boolean verify) {
    PemFileVersions files() {
      String named = certificate == null ? null : certificate.authority();
      String authorities = !verify ? null : named != null ? named : SystemTrustStore.file();
      return certificate == null || certificate.certificate() == null
          ? PemFileVersions.of(authorities)
          : PemFileVersions.of(authorities, certificate.certificate(), certificate.key());
    }
  }

  /**
   * A context, and the versions of its files when they were last read.
   *
   * @param complete whether all of the files were usable when the context was created
   * @param fault why the last read has failed; empty if it has succeeded
   */
  private record Loaded(
      SSLContext context, PemFileVersions files, boolean complete, String fault) {}

  /** Returns the context that presents no client certificate and accepts any server certificate. */
  public static SSLContext plain() {
    return Plain.CONTEXT;
  }

  /**
   * Returns the context for a client certificate. If the certificate is null or has never been
   * readable, the context presents none.
   *
   * @param verify whether the server's certificate must be valid
   */
  public SSLContext of(@Nullable ClientCertificate certificate, boolean verify) {
    if (certificate == null && !verify) {
      return plain();
    }
    if (poller == null) {
      poller = ThreadSupervisor.start("check-certificates", () -> closed, this::followFiles);
    }
    var key = new CacheKey(certificate, verify);
    Loaded loaded = contexts.get(key);
    if (loaded == null) {
      Loaded last = before.remove(key);
      // Reading could block the check thread, and followFiles notices changed files anyway.
      loaded = last != null && last.complete ? last : load(key, last);
      contexts.put(key, loaded);
    }
    return loaded.context;
  }

  /**
   * Soon stops following files until their next use, when those that were unusable are read again.
   */
  public void invalidate() {
    before.putAll(contexts);
    contexts.clear();
    pollsAfterReload.set(RETRY_POLLS);
  }

  @Override
  public void close() {
    closed = true;
    if (poller != null) {
      LockSupport.unpark(poller);
    }
  }

  /**
   * Reads changed files once they have stayed the same between two polls. A failed read is
   * repeated, because its cause may pass without a change of the files, as a lack of descriptors
   * does.
   */
  private void followFiles() {
    Map<CacheKey, PemFileVersions> previous = new HashMap<>();
    for (long polls = 1; !closed; polls++) {
      boolean retries = polls % RETRY_POLLS == 0;
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      previous.keySet().removeIf(key -> !contexts.containsKey(key) && !before.containsKey(key));
      follow(contexts, previous, retries);
      if (pollsAfterReload.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        follow(before, previous, false);
      }
    }
  }

  private static void follow(
      Map<CacheKey, Loaded> cache, Map<CacheKey, PemFileVersions> previous, boolean retries) {
    cache.forEach((key, loaded) -> {
      PemFileVersions files = key.files();
      if (files.equals(previous.put(key, files))
          && (!files.equals(loaded.files) || (retries && !loaded.fault.isEmpty()))) {
        cache.replace(key, loaded, load(key, loaded));
      }
    });
  }

  /** Reads the files. If one of them is unusable, a complete earlier context stays in use. */
  private static Loaded load(CacheKey wanted, @Nullable Loaded last) {
    LegacyTlsAlgorithms.allow();
    PemFileVersions files = wanted.files();
    boolean replaces = last != null && last.complete;
    List<String> faults = new ArrayList<>();
    ClientCertificate from = wanted.certificate;
    TrustManager trust = new TrustEveryone();
    if (wanted.verify) {
      try {
        trust = new TrustForName(authorities(from == null ? null : from.authority()));
      } catch (PemException | GeneralSecurityException | IOException e) {
        faults.add(e.getMessage() + (replaces ? "" : ": no server certificate is trusted"));
        // Trust nobody: a certificate that is to be verified must not pass unverified.
        trust = new TrustNobody();
      }
    }
    KeyManager identity = null;
    try {
      if (from != null && from.certificate() != null) {
        identity = new ClientKeyManager(TlsIdentity.read(from));
      }
      if (replaces && faults.isEmpty()) {
        files.requireComplete();
      }
    } catch (PemException e) {
      faults.add(e.getMessage() + (replaces ? "" : ": checks send no client certificate"));
    }
    String fault = String.join("; ", faults);
    if (last != null && !faults.isEmpty() && last.files.equals(files) && last.fault.equals(fault)) {
      return last;
    }
    if (!faults.isEmpty()) {
      LOG.log(
          System.Logger.Level.ERROR,
          "{0}{1}; fix the file or the SSL block",
          fault,
          replaces ? ": the previous contents stay in use" : "");
    }
    return last != null && replaces && !faults.isEmpty()
        ? new Loaded(last.context, files, true, fault)
        : new Loaded(create(identity, trust), files, faults.isEmpty(), fault);
  }

  /**
   * Returns a trust manager for the certificate authorities in a file, or for those of the system
   * if {@code file} is null.
   */
  private static X509ExtendedTrustManager authorities(@Nullable String file)
      throws PemException, GeneralSecurityException, IOException {
    KeyStore store;
    if (file == null) {
      store = SystemTrustStore.store();
    } else {
      store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate each : TlsIdentity.certificates(file)) {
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

  private static SSLContext create(@Nullable KeyManager keyManager, TrustManager trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          keyManager == null ? null : new KeyManager[] {keyManager},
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

  /**
   * Holds the context without a client certificate, which is created when the first TLS check runs.
   */
  private static final class Plain {
    static final SSLContext CONTEXT;

    static {
      LegacyTlsAlgorithms.allow();
      CONTEXT = create(null, new TrustEveryone());
    }
  }

  /**
   * Presents the configured certificate to every server that requests one, whichever authorities
   * the server names.
   */
  private static final class ClientKeyManager extends X509ExtendedKeyManager {
    private final TlsIdentity identity;

    ClientKeyManager(TlsIdentity identity) {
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
   * Accepts certificates that the authorities have signed. If the check has a server name, the
   * certificate must also be valid for that name.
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
      List<String> names = CertificateHostMatcher.of(chain[0]);
      if (names.stream().noneMatch(name -> CertificateHostMatcher.covers(name, host))) {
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
