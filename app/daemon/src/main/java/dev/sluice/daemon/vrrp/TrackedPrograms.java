package dev.sluice.daemon.vrrp;

import dev.sluice.check.CheckEngine;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.track.TrackProgram;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checks of each {@code vrrp_track_program}, and reports whether all of them pass. They
 * have an engine of their own, so that the checks of a hundred thousand servers do not delay a
 * failover.
 */
final class TrackedPrograms implements AutoCloseable {
  /** Gets the state of a program; it must not block. */
  interface Sink {
    void program(String name, boolean up, String evidence);
  }

  private record Standing(boolean up, String evidence) {}

  private static final class Program {
    final TrackProgram config;

    /** The engine groups checks by services, so each program poses as one. */
    final VirtualServer.Key key;

    /** By the index of the check; a check without a result is missing. */
    final Map<Integer, Standing> results = new HashMap<>();

    Program(TrackProgram config, long number) {
      this.config = config;
      this.key = VirtualServer.Key.ofMark(number, 4);
    }
  }

  private final Sink sink;
  private final Map<String, Standing> reported = new HashMap<>();
  private List<Program> programs = List.of();
  private long numbers;
  private @Nullable CheckEngine engine;

  TrackedPrograms(Sink sink) {
    this.sink = sink;
  }

  /**
   * Checks exactly these. One whose checks have changed keeps its state until they have results.
   */
  synchronized void apply(List<TrackProgram> wanted) {
    programs = wanted.stream().map(this::program).toList();
    reported.keySet().retainAll(wanted.stream().map(TrackProgram::name).toList());
    // The driver forgets what no instance tracks.
    reported.forEach((name, last) -> sink.program(name, last.up(), last.evidence()));
    List<CheckTarget> targets = new ArrayList<>();
    for (Program program : programs) {
      List<Checker> checks = program.config.checks();
      for (int i = 0; i < checks.size(); i++) {
        var id = new CheckId(program.key, program.key.address(), 0, i);
        targets.add(new CheckTarget(id, checks.get(i)));
      }
    }
    if (engine == null && !targets.isEmpty()) {
      engine = CheckEngine.start(this::onResult);
    }
    if (engine != null) {
      engine.apply(targets);
    }
  }

  private Program program(TrackProgram config) {
    return programs.stream()
        .filter(known -> known.config.equals(config))
        .findFirst()
        .orElseGet(() -> new Program(config, ++numbers));
  }

  private synchronized void onResult(CheckResult result) {
    for (Program program : programs) {
      if (program.key.equals(result.id().service()) && result.outcome() != null) {
        Standing before = reported.get(program.config.name());
        // Retries protect a program that was up. One that never was must not draw the VIP.
        boolean doubted = !result.decided() && result.failures() > 0;
        if (!doubted || before == null || !before.up()) {
          program.results.put(result.id().index(), standing(result, result.up() && !doubted));
          report(program);
        }
      }
    }
  }

  private static Standing standing(CheckResult result, boolean up) {
    Checker.Connection to = result.checker().tcpTarget();
    String progress = !result.turning() || !result.decided() ? "" : up ? ", retrying" : ", rising";
    return new Standing(
        up, (to == null ? "" : "port " + to.port() + ": ") + result.evidence() + progress);
  }

  private void report(Program program) {
    Standing now =
        program.results.values().stream()
            .filter(result -> !result.up())
            .findFirst()
            .orElse(
                program.results.size() == program.config.checks().size()
                    ? program.results.get(0)
                    : null);
    if (now != null && !now.equals(reported.put(program.config.name(), now))) {
      sink.program(program.config.name(), now.up(), now.evidence());
    }
  }

  @Override
  public void close() {
    CheckEngine running;
    synchronized (this) {
      programs = List.of();
      running = engine;
      engine = null;
    }
    // Outside the lock: this waits for the engine's thread, which may be reporting.
    if (running != null) {
      running.close();
    }
  }
}
