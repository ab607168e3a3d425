package dev.sluice.daemon.log;

import dev.sluice.api.trace.ProcessReport;
import dev.sluice.report.source.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Builds the {@link ProcessReport} on the caller's thread, without waiting for another thread. */
public final class ProcessReporter {
  private ProcessReporter() {}

  /** Returns the recent log, and the current stacks of the platform threads. */
  public static ProcessReport report() {
    List<String> stacks = new ArrayList<>();
    Thread.getAllStackTraces().entrySet().stream()
        .sorted(Comparator.comparing(thread -> thread.getKey().getName()))
        .forEach(thread -> {
          stacks.add("\"" + thread.getKey().getName() + "\" " + thread.getKey().getState());
          for (StackTraceElement frame : thread.getValue()) {
            stacks.add("    at " + frame);
          }
        });
    List<String> log =
        LogWriter.instance().recentLines().stream()
            .flatMap(line -> StderrSink.withTimeAndLevel(line).lines())
            .toList();
    return new ProcessReport(Version.CURRENT, log, stacks);
  }
}
