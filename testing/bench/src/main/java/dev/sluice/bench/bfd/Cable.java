package dev.sluice.bench.bfd;

import dev.sluice.lab.Host;
import dev.sluice.lab.LabException;
import java.io.IOException;
import java.io.Writer;
import java.util.List;

/**
 * Cuts a host's link without delay: the process that does it already runs, as a new one would take
 * some milliseconds to begin.
 */
final class Cable implements AutoCloseable {
  private final Process ip;
  private final Writer to;

  Cable(Host host) {
    try {
      ip =
          new ProcessBuilder(List.of("ip", "-n", host.namespace(), "-force", "-batch", "-"))
              .inheritIO()
              .redirectInput(ProcessBuilder.Redirect.PIPE)
              .start();
    } catch (IOException e) {
      throw new LabException("cannot start ip: " + e.getMessage());
    }
    to = ip.outputWriter();
  }

  /** Answers when it was said, by {@link System#nanoTime}. */
  long cut() {
    long now = System.nanoTime();
    say("link set eth0 down");
    return now;
  }

  void mend() {
    say("link set eth0 up");
  }

  private void say(String command) {
    try {
      to.write(command + "\n");
      to.flush();
    } catch (IOException e) {
      throw new LabException("ip has ended: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    try {
      to.close();
      int _ = ip.waitFor();
    } catch (IOException _) {
      ip.destroyForcibly();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
