package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** BIRD 2 on a host. */
public final class Bird {
  private final Host host;
  private final Path folder;

  /** Not started yet. */
  public Bird(Host host) {
    this.host = host;
    this.folder = host.lab().folder(host.name() + "-bird");
  }

  /** Its control socket. */
  public Path socket() {
    return folder.resolve("bird.ctl");
  }

  /** Starts it with this bird.conf, and waits until it answers. */
  public LabProcess start(String configuration) {
    Path file = write(configuration);
    LabProcess bird =
        host.start("bird", List.of("bird", "-f", "-c", file.toString(), "-s", socket().toString()));
    Await.until(
        "BIRD to answer",
        Lab.PATIENCE,
        () -> {
          if (!bird.alive()) {
            throw new LabException("BIRD has ended: " + bird.log());
          }
          return host.run("birdc", "-s", socket().toString(), "show", "status").status() == 0;
        },
        bird::log);
    return bird;
  }

  /** Gives the running one another bird.conf. */
  public void configure(String configuration) {
    Path _ = write(configuration);
    String _ = ask("configure");
  }

  /** Its answer to a command. */
  public String ask(String command) {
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
