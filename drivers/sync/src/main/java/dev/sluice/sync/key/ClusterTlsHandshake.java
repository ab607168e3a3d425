package dev.sluice.sync.key;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.TlsError;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Performs one mutually authenticated TLS 1.3 handshake between directors, with a timeout, and
 * translates failures into messages for operators.
 *
 * <p>Each handshake has its own TLS context, so no session is ever resumed, and none can outlive a
 * removed key. {@link ClusterKeys} runs the handshake on the caller's thread, while a virtual
 * thread enforces the timeout.
 */
final class ClusterTlsHandshake {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * The cipher suites are listed explicitly, because the process also allows weak ones for its
   * health checks.
   */
  private static final String[] CIPHER_SUITES = {
    "TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256"
  };

  private final ClusterKeys keys;
  private final Socket plain;
  private final boolean client;
  private final HandshakeCertificates certificates;
  private final CountDownLatch finished = new CountDownLatch(1);
  private volatile boolean timedOut;

  ClusterTlsHandshake(ClusterKeys keys, Socket plain, boolean client) {
    this.keys = keys;
    this.plain = plain;
    this.client = client;
    this.certificates = new HandshakeCertificates(keys);
  }

  SSLSocket run() throws IOException {
    Thread _ = Thread.ofVirtual().name("sluice-sync-handshake").start(this::closeOnTimeout);
    try {
      SSLSocket socket = createTlsSocket();
      socket.startHandshake();
      finished.countDown();
      if (timedOut) {
        throw new SocketTimeoutException();
      }
      return socket;
    } catch (IOException | GeneralSecurityException e) {
      plain.close();
      throw new IOException(describeFailure(e), e);
    } finally {
      finished.countDown();
    }
  }

  /**
   * Closes the socket if the handshake does not finish in time. A timeout for each read would not
   * be enough, because a peer that sends one byte per second would never trigger it.
   */
  private void closeOnTimeout() {
    try {
      if (!finished.await(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        timedOut = true;
        plain.close();
      }
    } catch (InterruptedException | IOException e) {
      // Nothing interrupts this thread, and a socket counts as closed even if closing it fails.
    }
  }

  private SSLSocket createTlsSocket() throws IOException, GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(
        new KeyManager[] {certificates.keyManager()},
        new TrustManager[] {certificates.trustManager()},
        null);
    SSLSocketFactory factory = context.getSocketFactory();
    SSLSocket socket =
        client
            ? (SSLSocket)
                factory.createSocket(
                    plain, Addresses.text(plain.getInetAddress()), plain.getPort(), true)
            : (SSLSocket) factory.createSocket(plain, null, true);
    socket.setUseClientMode(client);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setCipherSuites(CIPHER_SUITES);
    if (client) {
      parameters.setServerNames(SniKeyIds.encode(keys.keys()));
    } else {
      parameters.setNeedClientAuth(true);
    }
    socket.setSSLParameters(parameters);
    return socket;
  }

  private String describeFailure(Exception e) {
    if (timedOut || e instanceof SocketTimeoutException) {
      return "it did not finish the TLS handshake within " + TIMEOUT.toSeconds() + " s";
    }
    if (!certificates.refusalReason().isEmpty()) {
      return certificates.refusalReason();
    }
    if (!(e instanceof SSLException) || e.getCause() instanceof IOException) {
      return "it closed the connection during the TLS handshake";
    }
    return certificates.started()
        ? "the TLS handshake with it failed: " + TlsError.reason(e)
        : "it does not speak TLS 1.3 as directors do: is another program on its port?";
  }
}
