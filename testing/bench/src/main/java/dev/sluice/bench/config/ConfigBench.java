package dev.sluice.bench.config;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.ManyServices;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * How long it takes to read and to validate 10,000 virtual servers with 100,000 real servers: warm,
 * with the daemon's own flags, once as if the text were new and once as a reload does it, and cold,
 * as a whole {@code sluice check}, with its memory.
 */
public final class ConfigBench {
  private static final int COLD_ROUNDS = 5;
  private static final String COLD = "`sluice check`, whole command, ms";
  private static final String PEAK = "peak resident memory of that command, MB";

  private ConfigBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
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

  private static void measure(Run run, Path file, int services)
      throws IOException, InterruptedException {
    Figures figures = new Figures();
    WarmRead.inJvm(file, services, false)
        .forEach(figure -> figures.add("read and validate, warm, the daemon's flags, ms", figure));
    WarmRead.inJvm(file, services, true)
        .forEach(figure -> figures.add("the same, as a reload does it, ms", figure));
    // One for the page cache, and for a launcher that has to build first.
    check(run.launcher(), file, new Figures());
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

  private static void check(Path launcher, Path file, Figures into)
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
    into.add(COLD, Run.millisSince(begin));
    into.add(PEAK, peak);
    if (process.exitValue() != 0) {
      throw new IllegalStateException("sluice check ended with " + process.exitValue());
    }
  }

  /** 0 when the process is gone, or has given its memory back already. */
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
