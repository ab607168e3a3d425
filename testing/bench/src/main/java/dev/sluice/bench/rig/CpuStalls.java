package dev.sluice.bench.rig;

import dev.sluice.lab.Host;
import dev.sluice.lab.JavaProgram;
import dev.sluice.lab.LabProcess;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The times at which the machine itself stood still, as a {@link CpuStallDetector} saw it. A false
 * failover that follows such a standstill says nothing about the programs: the master was silent in
 * truth.
 */
public final class CpuStalls {
  private static final Duration START = Duration.ofSeconds(30);
  private static final Pattern LINE = Pattern.compile("(\\d+) (\\d+) (\\d+)");

  private final LabProcess witness;

  private CpuStalls(LabProcess witness) {
    this.witness = witness;
  }

  /**
   * A time in which a processor ran nothing.
   *
   * @param begin and end on the clock of {@link System#nanoTime}
   */
  public record Stall(int processor, long begin, long end) {
    /** The part of it between two times. */
    public long within(long from, long to) {
      return Math.max(0, Math.min(end, to) - Math.max(begin, from));
    }

    /** The length. */
    public double millis() {
      return (end - begin) / 1e6;
    }
  }

  /** Starts the witness; the lab that owns the host ends it. */
  public static CpuStalls watch(Host host) {
    LabProcess process =
        host.start(
            "witness",
            JavaProgram.command(CpuStallDetector.class, List.of("-XX:+UseSerialGC"), List.of()));
    process.awaitLog(CpuStallDetector.READY, START);
    return new CpuStalls(process);
  }

  /** The stalls that began after a time. */
  public List<Stall> since(long begin) {
    return witness
        .log()
        .lines()
        .map(LINE::matcher)
        .filter(match -> match.matches())
        .map(match ->
            new Stall(
                Integer.parseInt(match.group(1)),
                Long.parseLong(match.group(2)),
                Long.parseLong(match.group(3))))
        .filter(each -> each.begin() - begin >= 0)
        .toList();
  }
}
