package dev.sluice.bench.config;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.config.LoadVerdict;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.scenarios.JavaProgram;
import java.nio.file.Path;
import java.util.List;

/**
 * Times repeated reads of a configuration file for {@link ConfigBench}. As in a daemon's reload,
 * the previous configuration stays in memory until the next one is complete. The reads run in a
 * separate JVM, which gets the daemon's flags.
 */
public final class WarmRead {
  /** The flags with which {@code ./sluice run} starts the JVM. */
  private static final List<String> DAEMON_FLAGS =
      List.of(
          "-XX:+UseSerialGC",
          "-Xms16m",
          "-XX:MaxNewSize=32m",
          "-XX:SurvivorRatio=2",
          "-XX:-UsePerfData");

  private static final int WARM_UPS = 3;
  private static final int ROUNDS = 9;

  private WarmRead() {}

  /**
   * Starts the measuring JVM, and returns the milliseconds of each round.
   *
   * @param services how many virtual servers the file has
   * @param again whether to read as a reload does, which knows the previous text; otherwise each
   *     read starts from scratch
   */
  static List<Double> inJvm(Path file, int services, boolean again) {
    List<String> command =
        JavaProgram.command(
            WarmRead.class,
            DAEMON_FLAGS,
            List.of(file.toString(), Integer.toString(services), Boolean.toString(again)));
    return ExternalCommand.run(command, "", Lab.AWAIT_TIMEOUT)
        .orThrow()
        .lines()
        .map(Double::valueOf)
        .toList();
  }

  /** The measuring JVM: as {@link #inJvm} calls it; prints a figure per line. */
  public static void main(String[] args) {
    Path file = Path.of(args[0]);
    int services = Integer.parseInt(args[1]);
    boolean again = Boolean.parseBoolean(args[2]);
    ConfigFile source = new ConfigFile(file);
    LoadResult current = null;
    for (int i = 0; i < WARM_UPS + ROUNDS; i++) {
      long begin = System.nanoTime();
      LoadResult next =
          (again ? source : new ConfigFile(file)).read(ConfigEnvironment.ofThisHost());
      double millis = (System.nanoTime() - begin) / 1e6;
      if (!next.verdict().equals(LoadVerdict.CLEAN)
          || next.configuration().virtualServers().size() != services
          || (current != null && !current.configuration().equals(next.configuration()))) {
        throw new IllegalStateException(
            "the generated configuration was not read as it should: "
                + next.diagnostics().stream().limit(3).toList());
      }
      current = next;
      if (i >= WARM_UPS) {
        System.out.println(millis);
      }
    }
  }
}
