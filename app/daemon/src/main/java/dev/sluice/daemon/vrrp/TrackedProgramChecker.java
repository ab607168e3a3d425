package dev.sluice.daemon.vrrp;

import dev.sluice.check.CheckEngine;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.check.OverdueCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.track.TrackProgram;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs the health checks of each {@code vrrp_track_program}, and reports to VRRP whether the
 * program is up. A tracked program, such as a proxy on the director, is up when all of its checks
 * pass.
 *
 * <p>These checks have a {@link CheckEngine} of their own, so that the checks of a hundred thousand
 * real servers cannot delay a failover. {@link VrrpTrackers} calls {@link #apply} on the core
 * thread, and results arrive on the engine's thread. The object's lock guards the state.
 */
final class TrackedProgramChecker implements AutoCloseable {
  /** Receives the state of a program. It must not block. */
  interface Listener {
    void onProgramState(String name, boolean up, String evidence);
  }

  /**
   * The state of one check or of a whole program, with the reason as a message for the operator.
   */
  private record ProgramState(boolean up, String evidence) {}

  private static final class Program {
    final TrackProgram config;

    /**
     * A synthetic service key. The engine groups checks by service, so each program poses as a
     * service.
     */
    final VirtualServer.Key key;

    /**
     * The last result of each check, by the check's index. A check that has no result yet is
     * missing.
     */
    final Map<Integer, ProgramState> results = new HashMap<>();

    Program(TrackProgram config, long id) {
      this.config = config;
      this.key = VirtualServer.Key.ofMark(id, 4);
    }
  }

  private final Listener listener;
  private final Map<String, ProgramState> reported = new HashMap<>();
  private List<Program> programs = List.of();
  private long lastProgramId;
  private @Nullable CheckEngine engine;

  TrackedProgramChecker(Listener listener) {
    this.listener = listener;
  }

  /**
   * Sets the programs to check. A program whose checks have changed keeps its state until the new
   * checks have results.
   */
  synchronized void apply(List<TrackProgram> wanted) {
    programs = wanted.stream().map(this::getOrCreateProgram).toList();
    reported.keySet().retainAll(wanted.stream().map(TrackProgram::name).toList());
    // Report the known states again, because the driver forgets a program while no instance tracks
    // it.
    reported.forEach((name, last) -> listener.onProgramState(name, last.up(), last.evidence()));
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

  /** Returns an overdue check of each program that has one, by the program's name. */
  synchronized Map<String, OverdueCheck> overdue(long nowNanos) {
    Map<String, OverdueCheck> found = new HashMap<>();
    for (OverdueCheck check : engine == null ? List.<OverdueCheck>of() : engine.overdue(nowNanos)) {
      programs.stream()
          .filter(program -> program.key.equals(check.id().service()))
          .forEach(program -> found.put(program.config.name(), check));
    }
    return found;
  }

  private Program getOrCreateProgram(TrackProgram config) {
    return programs.stream()
        .filter(known -> known.config.equals(config))
        .findFirst()
        .orElseGet(() -> new Program(config, ++lastProgramId));
  }

  private synchronized void onResult(CheckResult result) {
    for (Program program : programs) {
      if (program.key.equals(result.id().service()) && result.outcome() != null) {
        ProgramState before = reported.get(program.config.name());
        // Ignore a failure that is being retried only if the program was up. A program that was
        // never up must not attract the VIP during its retries.
        boolean retrying = !result.decided() && result.failures() > 0;
        if (!retrying || before == null || !before.up()) {
          program.results.put(result.id().index(), toState(result, result.up() && !retrying));
          report(program);
        }
      }
    }
  }

  private static ProgramState toState(CheckResult result, boolean up) {
    Checker.Connection target = result.checker().tcpTarget();
    String progress =
        !result.isTransitioning() || !result.decided() ? "" : up ? ", retrying" : ", rising";
    return new ProgramState(
        up, (target == null ? "" : "port " + target.port() + ": ") + result.evidence() + progress);
  }

  /**
   * Reports the program's state if it has changed: down as soon as one check fails, and up once all
   * checks have passed.
   */
  private void report(Program program) {
    ProgramState state =
        program.results.values().stream()
            .filter(result -> !result.up())
            .findFirst()
            .orElse(
                program.results.size() == program.config.checks().size()
                    ? program.results.get(0)
                    : null);
    if (state != null && !state.equals(reported.put(program.config.name(), state))) {
      listener.onProgramState(program.config.name(), state.up(), state.evidence());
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
    // Close the engine outside the lock, because closing waits for the engine's thread, which may
    // need the lock to report a result.
    if (running != null) {
      running.close();
    }
  }
}
