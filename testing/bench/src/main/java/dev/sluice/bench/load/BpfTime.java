package dev.sluice.bench.load;

import dev.sluice.lab.LabProcess;
import dev.sluice.linux.bpf.BpfProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Reads how much CPU time a daemon's attached BPF programs have used, from the kernel's BPF
 * statistics in {@code /proc}. {@link SyncLoadBench} needs this time, because it is not part of the
 * daemon's own CPU time.
 */
final class BpfTime {
  private static final Path ENABLED = Path.of("/proc/sys/kernel/bpf_stats_enabled");

  private BpfTime() {}

  /**
   * Enables the statistics for the whole host. Running the returned task, or the end of the JVM,
   * restores the previous setting.
   */
  static Runnable enable() {
    List<String> before = lines(ENABLED);
    Runnable restore = () -> set(String.join("", before));
    set("1");
    Runtime.getRuntime().addShutdownHook(new Thread(restore));
    return restore;
  }

  private static void set(String value) {
    try {
      Files.writeString(ENABLED, value);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + ENABLED + ": run as root", e);
    }
  }

  /**
   * The time so far. Programs that the daemon runs by a system call have no link and are left out,
   * because their time is part of the daemon's own.
   */
  static double seconds(LabProcess daemon) {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + daemon.pid() + "/fdinfo"))) {
      long[] programs =
          descriptors
              .map(BpfTime::lines)
              .filter(info -> field(info, "link_id").findAny().isPresent())
              .flatMapToLong(info -> field(info, "prog_id"))
              .distinct()
              .toArray();
      if (programs.length == 0) {
        throw new IllegalStateException(daemon + " has no BPF link; tcx needs Linux 6.6 or later");
      }
      return LongStream.of(programs).map(BpfTime::nanos).sum() / 1e9;
    } catch (IOException e) {
      throw new UncheckedIOException(daemon + " has ended", e);
    }
  }

  private static long nanos(long id) {
    try (BpfProgram program = BpfProgram.byId((int) id)) {
      // This one runs inside the program that sends a record, whose time includes it.
      return program == null || program.info().name().equals("sluice_record")
          ? 0
          : field(lines(Path.of("/proc/self/fdinfo/" + program.fd())), "run_time_ns").sum();
    }
  }

  private static LongStream field(List<String> lines, String name) {
    return lines.stream()
        .filter(line -> line.startsWith(name + ":"))
        .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1).strip()));
  }

  /** Empty if the descriptor has been closed meanwhile. */
  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException _) {
      return List.of();
    }
  }
}
