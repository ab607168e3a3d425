package dev.sluice.http.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Sets the limits and timeouts of the JDK's HTTP server. That server reads them only once, from
 * system properties, so {@link RunningHttpListener} calls {@link #set} before it creates the first
 * server. A property that was given on the command line is not overridden.
 */
final class HttpServerLimits {
  /**
   * One listener may use an eighth of the process's file descriptors, because the health checks
   * need most of them.
   */
  private static final int DESCRIPTOR_DIVISOR = 8;

  private static final int MIN_CONNECTIONS = 64;
  private static final int MAX_CONNECTIONS = 2000;

  private HttpServerLimits() {}

  /** Sets the properties. This must be called before the first server is created. */
  static void set() {
    Map.of(
            // Further connections are closed at once. A client has ten seconds to send its request.
            "jdk.httpserver.maxConnections",
            connections(descriptors()),
            "sun.net.httpserver.maxReqTime",
            10,
            // 75 seconds lets a scraper that polls once a minute keep its connection.
            "sun.net.httpserver.idleInterval",
            75,
            "sun.net.httpserver.maxIdleConnections",
            MIN_CONNECTIONS,
            // The interval, in milliseconds, between two scans for connections that have timed out.
            "sun.net.httpserver.clockTick",
            1000,
            "sun.net.httpserver.maxReqHeaders",
            100,
            "sun.net.httpserver.maxReqHeaderSize",
            16 << 10,
            // Without TCP_NODELAY, the last segment of a response would wait for the client's
            // delayed ACK.
            "sun.net.httpserver.nodelay",
            true)
        .forEach((name, value) -> {
          if (System.getProperty(name) == null) {
            System.setProperty(name, String.valueOf(value));
          }
        });
  }

  static int connections(long descriptors) {
    return Math.clamp(descriptors / DESCRIPTOR_DIVISOR, MIN_CONNECTIONS, MAX_CONNECTIONS);
  }

  /**
   * Returns the soft RLIMIT_NOFILE, or 0 if it is unknown. It is read from a line such as {@code
   * Max open files 1024 524288 files}.
   */
  private static long descriptors() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/limits"))) {
      return lines
          .filter(line -> line.startsWith("Max open files"))
          .map(line -> line.split("\\s{2,}", -1)[1])
          .mapToLong(value -> value.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(value))
          .findFirst()
          .orElse(0);
    } catch (IOException e) {
      return 0;
    }
  }
}
