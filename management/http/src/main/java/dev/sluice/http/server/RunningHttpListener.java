package dev.sluice.http.server;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.http.HttpListenerConfig;
import dev.sluice.http.access.ListenerExposure;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * A running instance of the JDK's HTTP or HTTPS server, bound to the address of one {@link
 * HttpListenerConfig}. It passes each request to a {@link Handler} on a new virtual thread. The
 * thread of {@code HttpApi} opens and closes the listeners.
 */
public final class RunningHttpListener implements AutoCloseable {
  private static final int BACKLOG = 256;

  /**
   * The maximum wait for the server to stop, because the server itself may be waiting for a client.
   */
  private static final long CLOSE_MILLIS = 300;

  private final HttpListenerConfig listener;
  private final @Nullable ReloadingTlsContext tls;
  private final HttpServer server;
  private final ExecutorService threads;

  static {
    HttpServerLimits.set();
  }

  private RunningHttpListener(
      HttpListenerConfig listener,
      @Nullable ReloadingTlsContext tls,
      HttpServer server,
      ExecutorService threads) {
    this.listener = listener;
    this.tls = tls;
    this.server = server;
    this.threads = threads;
  }

  /** Handles the requests that arrive at a listener. */
  public interface Handler {
    void handle(com.sun.net.httpserver.HttpExchange exchange, RunningHttpListener listener)
        throws IOException;
  }

  /**
   * Binds the listener's address and starts serving.
   *
   * @param tls the TLS context, or null for plain HTTP
   * @throws IOException if the port is in use, or no interface has the address
   */
  public static RunningHttpListener open(
      HttpListenerConfig listener, @Nullable ReloadingTlsContext tls, Handler handler)
      throws IOException {
    var address = new InetSocketAddress(listener.address(), listener.port());
    // The JDK's server never closes its socket if the bind fails, and the caller retries every
    // second. So test the address first, with a socket that does not listen.
    try (var probe = new Socket()) {
      probe.setReuseAddress(true);
      probe.bind(address);
    }
    HttpServer server;
    if (tls == null) {
      server = HttpServer.create(address, BACKLOG);
    } else {
      HttpsServer secure = HttpsServer.create(address, BACKLOG);
      secure.setHttpsConfigurator(tls.configurator());
      server = secure;
    }
    ExecutorService threads =
        Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name(NamelessClients.THREAD_NAME_PREFIX, 0).factory());
    var open = new RunningHttpListener(listener, tls, server, threads);
    server.createContext("/", exchange -> handler.handle(exchange, open));
    server.setExecutor(threads);
    server.start();
    return open;
  }

  public HttpListenerConfig listener() {
    return listener;
  }

  /** Returns from where the listener is reachable, and whether it uses TLS. */
  public ListenerExposure exposure() {
    if (tls != null) {
      return ListenerExposure.TLS;
    }
    return listener.address().isLoopbackAddress()
        ? ListenerExposure.LOOPBACK
        : ListenerExposure.PLAIN;
  }

  /**
   * Returns the host names that clients may use: the configured ones and those in the certificate.
   */
  public List<String> names() {
    if (tls == null) {
      return listener.names();
    }
    var names = new ArrayList<>(listener.names());
    names.addAll(tls.names());
    return names;
  }

  /** Stops the server and closes all its connections. */
  @Override
  public void close() {
    // On stop, the server sends a TLS close_notify to each client, and blocks on a client that
    // reads nothing. Interrupting the request threads first closes their connections.
    List<Runnable> _ = threads.shutdownNow();
    Thread end = Thread.ofPlatform().daemon().name("sluice-http-end").start(() -> server.stop(0));
    try {
      boolean _ = end.join(java.time.Duration.ofMillis(CLOSE_MILLIS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
