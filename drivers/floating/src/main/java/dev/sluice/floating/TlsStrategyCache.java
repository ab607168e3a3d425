package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.pem.PemException;
import dev.sluice.config.pem.SystemTrustStore;
import java.io.File;
import java.security.GeneralSecurityException;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.reactor.ssl.SSLBufferMode;
import org.jspecify.annotations.Nullable;

/**
 * Provides the TLS settings for {@link CloudHttpClient}: strong cipher suites only, and the
 * system's certificate authorities. The settings are cached, and are rebuilt when the file of
 * authorities changes. This class is thread-safe.
 */
final class TlsStrategyCache {
  private @Nullable TlsSocketStrategy strategy;
  private long modified;

  synchronized TlsSocketStrategy current() throws CloudApiException {
    String file = SystemTrustStore.file();
    long lastModified = file == null ? 0 : new File(file).lastModified();
    if (strategy == null || lastModified != modified) {
      strategy = create();
      modified = lastModified;
    }
    return strategy;
  }

  private static TlsSocketStrategy create() throws CloudApiException {
    try {
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(SystemTrustStore.store());
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      // Select the strong suites explicitly, because health checks enable weak protocols and
      // ciphers for the whole process.
      String[] suites =
          Stream.of(context.getDefaultSSLParameters().getCipherSuites())
              .filter(suite -> suite.matches("TLS_(ECDHE_.*_WITH_)?(AES_..._GCM|CHACHA20).*"))
              .toArray(String[]::new);
      return new DefaultClientTlsStrategy(
          context,
          new String[] {"TLSv1.3", "TLSv1.2"},
          suites,
          SSLBufferMode.STATIC,
          HostnameVerificationPolicy.BUILTIN,
          null);
    } catch (PemException | GeneralSecurityException e) {
      throw new CloudApiException(Reason.DENIED, String.valueOf(e.getMessage()));
    }
  }
}
