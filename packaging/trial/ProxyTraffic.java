import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The clients and the cloud provider of packaging/trial/proxy-upgrade. */
class ProxyTraffic {
  private static final String FLOATING_IP = "203.0.113.10";
  private static final int CONNECTIONS_PER_SECOND = 300;
  private static final int DOWNLOADS = 20;
  private static final int TIMEOUT_MILLIS = 3_000;

  private static final AtomicInteger failures = new AtomicInteger();
  private static final AtomicLong slowestNanos = new AtomicLong();
  private static volatile boolean finished;
  private static volatile String holder = "none";

  /** {@code provider}: moves the floating IP. {@code load FILE}: runs until the file exists. */
  public static void main(String[] args) throws IOException {
    if (args[0].equals("provider")) {
      provide();
    } else {
      load(Path.of(args[1]));
    }
  }

  /** Answers /holder/ID and /take/ID. A machine's ID is its address, to which the route points. */
  private static void provide() throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("10.77.0.9", 8080), 0);
    server.createContext(
        "/",
        exchange -> {
          String[] path = exchange.getRequestURI().getPath().split("/", -1);
          if (path[1].equals("take") && !path[2].equals(holder)) {
            new ProcessBuilder("ip", "route", "replace", FLOATING_IP, "via", path[2])
                .inheritIO()
                .start()
                .onExit()
                .join();
            holder = path[2];
            System.out.println("moved to " + holder);
          }
          byte[] body = (holder + "\n").getBytes(StandardCharsets.US_ASCII);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
  }

  private static void load(Path enough) {
    long start = System.nanoTime();
    long requests = 0;
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < DOWNLOADS; i++) {
        clients.execute(() -> get("/large"));
      }
      while (!Files.exists(enough)) {
        clients.execute(() -> get("/small"));
        if (++requests == 2 * CONNECTIONS_PER_SECOND) {
          System.out.println("running");
        }
        long next = start + requests * 1_000_000_000L / CONNECTIONS_PER_SECOND;
        LockSupport.parkNanos(next - System.nanoTime());
      }
      finished = true;
    }
    System.out.printf(
        "failed %d of %d connections and %d downloads in %d s; the slowest request took %d ms%n",
        failures.get(),
        requests,
        DOWNLOADS,
        (System.nanoTime() - start) / 1_000_000_000L,
        slowestNanos.get() / 1_000_000);
  }

  /** Requests a file. The large one must keep arriving until the trial is over. */
  private static void get(String path) {
    long start = System.nanoTime();
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(FLOATING_IP, 80), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      String request = "GET " + path + " HTTP/1.0\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      if (path.equals("/small")) {
        String response = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
        if (!response.startsWith("HTTP/1.1 200") || !response.endsWith("complete\n")) {
          throw new IOException("wrong response");
        }
        slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
        return;
      }
      byte[] buffer = new byte[65_536];
      while (!finished) {
        if (in.read(buffer) < 0) {
          throw new IOException("closed early");
        }
      }
    } catch (IOException e) {
      if (failures.incrementAndGet() <= 10) {
        System.out.println(path + ": " + e);
      }
    }
  }
}
