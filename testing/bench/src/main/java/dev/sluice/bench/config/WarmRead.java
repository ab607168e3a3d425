package dev.sluice.bench.config;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.config.LoadVerdict;
import dev.sluice.lab.Command;
import dev.sluice.lab.Lab;
import dev.sluice.scenarios.JavaProgram;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads a configuration again and again, as a daemon does at reloads: the one before stays in
 * memory until the next one is there. In a JVM of its own, so that flags can be chosen.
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
   * Milliseconds of every round.
   *
   * @param services how many virtual servers the file has
   * @param again as a reload reads, which knows the text before; else each time as if it were new
   */
  static List<Double> inJvm(Path file, int services, boolean again) {
    List<String> command =
        JavaProgram.command(
            WarmRead.class,
            DAEMON_FLAGS,
            List.of(file.toString(), Integer.toString(services), Boolean.toString(again)));
    return Command.run(command, "", Lab.PATIENCE).orThrow().lines().map(Double::valueOf).toList();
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
          (again ? source : new ConfigFile(file)).read(ConfigEnvironment.ofThisMachine());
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
