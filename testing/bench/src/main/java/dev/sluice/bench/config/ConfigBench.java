package dev.sluice.bench.config;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.ManyServices;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Table;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * The benchmark {@code config}: the time to parse and validate a file with 10,000 virtual servers
 * and 100,000 real servers. It measures a first read and a reload in a warm JVM with the daemon's
 * flags ({@link WarmRead}), and then the time and peak memory of a cold {@code sluice check}
 * command.
 */
public final class ConfigBench {
  private static final int COLD_ROUNDS = 5;
  private static final String COLD = "`sluice check`, whole command, ms";
  private static final String PEAK = "peak resident memory of that command, MB";

  private ConfigBench() {}

  /** Prints the figures. */
  public static void run(BenchRun run) {
    var many = new ManyServices(10_000, true);
    try {
      Path file = Files.createTempFile("sluice-bench-", ".conf");
      try {
        Path _ = Files.writeString(file, many.text(1));
        measure(run, file, many.services());
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while sluice check ran", e);
    }
  }

  private static void measure(BenchRun run, Path file, int services)
      throws IOException, InterruptedException {
    Measurements figures = new Measurements();
    WarmRead.inJvm(file, services, false)
        .forEach(figure -> figures.add("read and validate, warm, the daemon's flags, ms", figure));
    WarmRead.inJvm(file, services, true)
        .forEach(figure -> figures.add("the same, as a reload does it, ms", figure));
    // The first run is not counted. It fills the page cache, and lets the launcher build if it has
    // to.
    check(run.launcher(), file, new Measurements());
    for (int i = 0; i < COLD_ROUNDS; i++) {
      check(run.launcher(), file, figures);
    }
    String title =
        String.format(
            Locale.ROOT,
            "%,d virtual servers, %,d real servers, each with a TCP_CHECK; %.1f MB of text",
            services,
            services * ManyServices.REALS,
            Files.size(file) / 1e6);
    try (Table table = run.figures(title)) {
      figures.rows(table);
    }
  }

  private static void check(Path launcher, Path file, Measurements into)
      throws IOException, InterruptedException {
    long begin = System.nanoTime();
    Process process =
        new ProcessBuilder(launcher.toString(), "check", file.toString())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    double peak = 0;
    // The launcher becomes the JVM, so the process id stays and the peak begins again.
    while (!process.waitFor(5, TimeUnit.MILLISECONDS)) {
      peak = Math.max(peak, peakMegabytes(process.pid()));
    }
    into.add(COLD, BenchRun.millisSince(begin));
    into.add(PEAK, peak);
    if (process.exitValue() != 0) {
      throw new IllegalStateException("sluice check ended with " + process.exitValue());
    }
  }

  /**
   * Returns a process's peak resident memory, or 0 if the process has ended or already released its
   * memory.
   */
  private static double peakMegabytes(long pid) {
    try {
      return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
          .filter(line -> line.startsWith("VmHWM:"))
          .mapToDouble(line -> Double.parseDouble(line.replaceAll("[^0-9]", "")) / 1024)
          .sum();
    } catch (IOException _) {
      return 0;
    }
  }
}
