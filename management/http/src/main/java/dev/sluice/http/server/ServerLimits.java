package dev.sluice.http.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The limits of the JDK's server, which it reads once from the system's properties. One that was
 * given on the command line stays.
 */
final class ServerLimits {
  /** The share of the process's descriptors that one address may take: the checks need most. */
  private static final int SHARE = 8;

  private static final int LEAST = 64;
  private static final int MOST = 2000;

  private ServerLimits() {}

  /** To be called before the first server is made. */
  static void set() {
    Map.of(
            // More are closed at once. A client that sends no request has ten seconds.
            "jdk.httpserver.maxConnections",
            connections(descriptors()),
            "sun.net.httpserver.maxReqTime",
            10,
            // A scraper that comes each minute keeps its connection.
            "sun.net.httpserver.idleInterval",
            75,
            "sun.net.httpserver.maxIdleConnections",
            LEAST,
            // Milliseconds between two looks for those whose time is over.
            "sun.net.httpserver.clockTick",
            1000,
            "sun.net.httpserver.maxReqHeaders",
            100,
            "sun.net.httpserver.maxReqHeaderSize",
            16 << 10,
            // Else the end of an answer waits for the client's delayed acknowledgement.
            "sun.net.httpserver.nodelay",
            true)
        .forEach((name, value) -> {
          if (System.getProperty(name) == null) {
            System.setProperty(name, String.valueOf(value));
          }
        });
  }

  static int connections(long descriptors) {
    return Math.clamp(descriptors / SHARE, LEAST, MOST);
  }

  /** The soft RLIMIT_NOFILE: {@code Max open files 1024 524288 files}. */
  private static long descriptors() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/limits"))) {
      return lines
          .filter(line -> line.startsWith("Max open files"))
          .map(line -> line.split("\\s{2,}", -1)[1])
          .mapToLong(word -> word.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(word))
          .findFirst()
          .orElse(0);
    } catch (IOException e) {
      return 0;
    }
  }
}
