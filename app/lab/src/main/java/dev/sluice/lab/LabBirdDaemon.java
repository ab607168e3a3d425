package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs the BIRD 2 routing daemon on a host of the lab, for demos and tests that need BGP or BFD. It
 * writes bird.conf into a folder of the lab and controls the daemon with {@code birdc}. Its methods
 * block the calling thread.
 */
public final class LabBirdDaemon {
  private final LabHost host;
  private final Path folder;

  /** Prepares BIRD's folder, without starting the daemon. */
  public LabBirdDaemon(LabHost host) {
    this.host = host;
    this.folder = host.lab().folder(host.name() + "-bird");
  }

  /** Returns the path of BIRD's control socket. */
  public Path socket() {
    return folder.resolve("bird.ctl");
  }

  /** Starts BIRD with this bird.conf, and waits until it responds on its control socket. */
  public LabProcess start(String configuration) {
    Path file = write(configuration);
    LabProcess bird =
        host.start("bird", List.of("bird", "-f", "-c", file.toString(), "-s", socket().toString()));
    Await.until(
        "BIRD to answer",
        Lab.AWAIT_TIMEOUT,
        () -> {
          if (!bird.alive()) {
            throw new LabException("BIRD has ended: " + bird.log());
          }
          return host.run("birdc", "-s", socket().toString(), "show", "status").status() == 0;
        },
        bird::log);
    return bird;
  }

  /** Replaces bird.conf, and makes the running daemon reload it. */
  public void configure(String configuration) {
    Path _ = write(configuration);
    String _ = runCommand("configure");
  }

  /** Runs a birdc command, and returns its output. */
  public String runCommand(String command) {
    return host.run("birdc", "-s", socket().toString(), command).out();
  }

  private Path write(String configuration) {
    Path file = folder.resolve("bird.conf");
    try {
      return Files.writeString(file, configuration);
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(file, e.getMessage()));
    }
  }
}
