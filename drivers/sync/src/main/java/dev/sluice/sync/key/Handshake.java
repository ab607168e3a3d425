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
 * One TLS handshake. Each has its own TLS context: no session is resumed, so that none outlives a
 * dropped key.
 */
final class Handshake {
  private static final Duration LIMIT = Duration.ofSeconds(3);

  /** Named here, because the process allows weak ones for its health checks. */
  private static final String[] SUITES = {"TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256"};

  private final ClusterKeys keys;
  private final Socket plain;
  private final boolean client;
  private final HandshakeCertificates proof;
  private final CountDownLatch over = new CountDownLatch(1);
  private volatile boolean late;

  Handshake(ClusterKeys keys, Socket plain, boolean client) {
    this.keys = keys;
    this.plain = plain;
    this.client = client;
    this.proof = new HandshakeCertificates(keys);
  }

  SSLSocket run() throws IOException {
    Thread _ = Thread.ofVirtual().name("sluice-sync-handshake").start(this::endInTime);
    try {
      SSLSocket socket = wrap();
      socket.startHandshake();
      over.countDown();
      if (late) {
        throw new SocketTimeoutException();
      }
      return socket;
    } catch (IOException | GeneralSecurityException e) {
      plain.close();
      throw new IOException(reason(e), e);
    } finally {
      over.countDown();
    }
  }

  /**
   * Closes the connection after the time limit. A limit for each read would not do: a peer that
   * sends a byte a second would never reach it.
   */
  private void endInTime() {
    try {
      if (!over.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        late = true;
        plain.close();
      }
    } catch (InterruptedException | IOException e) {
      // Nobody interrupts it, and what cannot be closed is closed.
    }
  }

  private SSLSocket wrap() throws IOException, GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(
        new KeyManager[] {proof.keyManager()}, new TrustManager[] {proof.trustManager()}, null);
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
    parameters.setCipherSuites(SUITES);
    if (client) {
      parameters.setServerNames(KeyNames.of(keys.keys()));
    } else {
      parameters.setNeedClientAuth(true);
    }
    socket.setSSLParameters(parameters);
    return socket;
  }

  private String reason(Exception e) {
    if (late || e instanceof SocketTimeoutException) {
      return "it did not finish the TLS handshake within " + LIMIT.toSeconds() + " s";
    }
    if (!proof.refusal().isEmpty()) {
      return proof.refusal();
    }
    if (!(e instanceof SSLException) || e.getCause() instanceof IOException) {
      return "it closed the connection during the TLS handshake";
    }
    return proof.begun()
        ? "the TLS handshake with it failed: " + TlsError.reason(e)
        : "it does not speak TLS 1.3 as directors do: is another program on its port?";
  }
}
