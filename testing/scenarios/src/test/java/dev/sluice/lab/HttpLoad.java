package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/** Keep-alive clients that send requests at a fixed rate, retry none, and record what fails. */
final class HttpLoad implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 20_000;

  private final LabHost client;
  private final InetSocketAddress to;
  private final List<Thread> threads = new ArrayList<>();
  private final Queue<Failure> failures = new ConcurrentLinkedQueue<>();
  private final Map<String, Long> answers = new ConcurrentHashMap<>();
  private final Queue<Lifetime> completed = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  /** A connection without a failure. */
  record Lifetime(long openedNanos, long closedNanos) {}

  /** A request that failed; {@code openedNanos} is when its connection was begun. */
  record Failure(String path, long openedNanos, String reason) {}

  HttpLoad(LabHost client, String address) {
    this.client = client;
    this.to = new InetSocketAddress(address, 80);
  }

  /**
   * Adds clients, each with one connection at a time. One that was held up catches up.
   *
   * @param stagger between their starts, so that their connections are of all ages
   */
  HttpLoad add(int clients, String path, Duration period, Duration stagger) {
    for (int i = 0; i < clients; i++) {
      long start = System.nanoTime() + i * stagger.toNanos();
      threads.add(Thread.ofPlatform().daemon().start(() -> run(path, start, period.toNanos())));
    }
    return this;
  }

  private void run(String path, long start, long period) {
    NetworkNamespace.enter(client.namespaceFile());
    long due = start;
    LockSupport.parkNanos(start - System.nanoTime());
    while (!stopped) {
      long opened = System.nanoTime();
      try (var socket = new Socket()) {
        socket.connect(to, TIMEOUT_MILLIS);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        var in = new BufferedInputStream(socket.getInputStream());
        boolean open = true;
        while (open && !stopped) {
          due += period;
          LockSupport.parkNanos(due - System.nanoTime());
          socket
              .getOutputStream()
              .write(
                  ("GET " + path + " HTTP/1.1\r\nHost: shop\r\n\r\n")
                      .getBytes(StandardCharsets.US_ASCII));
          open = read(in, path);
        }
        completed.add(new Lifetime(opened, System.nanoTime()));
      } catch (IOException e) {
        failures.add(new Failure(path, opened, e.toString()));
        LockSupport.parkNanos(period);
      }
    }
  }

  /** Reads a whole answer; returns whether the server keeps the connection. */
  private boolean read(InputStream in, String path) throws IOException {
    String status = line(in);
    if (!status.startsWith("HTTP/1.1 200")) {
      throw new IOException(status);
    }
    Map<String, String> headers = new HashMap<>();
    for (String line = line(in); !line.isEmpty(); line = line(in)) {
      headers.put(line.substring(0, line.indexOf(':')), line.substring(line.indexOf(':') + 2));
    }
    in.skipNBytes(Long.parseLong(headers.getOrDefault("Content-Length", "0")));
    answers.merge(path + " " + headers.get("X-Release"), 1L, Long::sum);
    return !"close".equals(headers.get("Connection"));
  }

  private static String line(InputStream in) throws IOException {
    var line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new EOFException("closed by the server");
      }
      line.append((char) c);
    }
    return line.toString().strip();
  }

  /** The complete answers, by path and the header X-Release. */
  Map<String, Long> answers() {
    return Map.copyOf(answers);
  }

  List<Lifetime> completed() {
    return List.copyOf(completed);
  }

  List<Failure> failures() {
    return List.copyOf(failures);
  }

  /** Lets each client finish its request. */
  @Override
  public void close() {
    stopped = true;
    client.lab().await("the clients to end", () -> threads.stream().noneMatch(Thread::isAlive));
  }
}
