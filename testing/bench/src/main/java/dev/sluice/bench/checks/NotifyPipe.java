package dev.sluice.bench.checks;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A line of {@code lvs_notify_fifo} about a real server, with its time. */
final class NotifyPipe {
  private final String server;
  private volatile int downs;
  private volatile int ups;
  private volatile long lastDownNanos;

  /**
   * Reads until the last writer closes the pipe.
   *
   * @param server as its lines name it
   */
  NotifyPipe(Path pipe, String server) {
    this.server = server;
    Thread _ = Thread.ofPlatform().name("pipe").daemon(true).start(() -> read(pipe));
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only this thread writes
  private void read(Path pipe) {
    try (BufferedReader in = Files.newBufferedReader(pipe)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.startsWith("RS ") && line.contains(server)) {
          if (line.endsWith(" DOWN")) {
            lastDownNanos = System.nanoTime();
            downs++;
          } else if (line.endsWith(" UP")) {
            ups++;
          }
        }
      }
    } catch (IOException _) {
      // The bench is over.
    }
  }

  int downs() {
    return downs;
  }

  int ups() {
    return ups;
  }

  long lastDownNanos() {
    return lastDownNanos;
  }
}
