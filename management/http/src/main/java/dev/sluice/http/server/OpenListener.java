package dev.sluice.http.server;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.http.Listener;
import dev.sluice.http.access.Exposure;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/** An address that is open. */
public final class OpenListener implements AutoCloseable {
  private static final int BACKLOG = 256;

  /** Longest wait for the end of a server: it may wait for a client itself. */
  private static final long CLOSE_MILLIS = 300;

  private final Listener listener;
  private final @Nullable ServerTls tls;
  private final HttpServer server;
  private final ExecutorService threads;

  static {
    ServerLimits.set();
  }

  private OpenListener(
      Listener listener, @Nullable ServerTls tls, HttpServer server, ExecutorService threads) {
    this.listener = listener;
    this.tls = tls;
    this.server = server;
    this.threads = threads;
  }

  /** Answers requests that came in at a listener. */
  public interface Clerk {
    void answer(com.sun.net.httpserver.HttpExchange exchange, OpenListener at) throws IOException;
  }

  /**
   * Opens an address.
   *
   * @param tls null: it speaks HTTP
   * @throws IOException it is taken, or no device has it
   */
  public static OpenListener open(Listener listener, @Nullable ServerTls tls, Clerk clerk)
      throws IOException {
    var address = new InetSocketAddress(listener.address(), listener.port());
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
            Thread.ofVirtual().name(NamelessClients.THREADS, 0).factory());
    var open = new OpenListener(listener, tls, server, threads);
    server.createContext("/", exchange -> clerk.answer(exchange, open));
    server.setExecutor(threads);
    server.start();
    return open;
  }

  public Listener listener() {
    return listener;
  }

  /** How far it can be reached. */
  public Exposure exposure() {
    if (tls != null) {
      return Exposure.TLS;
    }
    return listener.address().isLoopbackAddress() ? Exposure.LOOPBACK : Exposure.PLAIN;
  }

  /** The names that clients may call this machine by. */
  public List<String> names() {
    if (tls == null) {
      return listener.names();
    }
    var names = new ArrayList<>(listener.names());
    names.addAll(tls.names());
    return names;
  }

  /** Ends all its connections. */
  @Override
  public void close() {
    // The server writes a farewell to each TLS client, and waits for one that reads nothing. An
    // interrupted thread closes its connection before.
    List<Runnable> _ = threads.shutdownNow();
    Thread end = Thread.ofPlatform().daemon().name("sluice-http-end").start(() -> server.stop(0));
    try {
      boolean _ = end.join(java.time.Duration.ofMillis(CLOSE_MILLIS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
