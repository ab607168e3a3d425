package dev.sluice.daemon.vrrp;

import dev.sluice.check.OverdueCheck;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.hooks.script.TrackScriptScheduler;
import dev.sluice.hooks.track.FileAndProcessTrackers;
import dev.sluice.vrrp.driver.VrrpDriver;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the objects that VRRP instances track, and passes their state to the VRRP driver. These
 * objects are scripts, files, processes, programs and BFD sessions. A failed object changes an
 * instance's priority, or puts the instance into FAULT.
 *
 * <p>{@link VrrpService} configures the trackers on the core thread. Each result goes to the driver
 * directly from the thread that produced it, so that a failover does not wait for the director.
 */
final class VrrpTrackers implements AutoCloseable {
  private final Supplier<@Nullable VrrpDriver> driver;
  private final TrackScriptScheduler scripts;
  private final FileAndProcessTrackers filesAndProcesses;
  private final TrackedProgramChecker programs = new TrackedProgramChecker(this::onProgramState);

  /**
   * The last state of each BFD session, by name. The map is also the lock that keeps the updates to
   * the driver in order.
   */
  private final Map<String, BfdSessionState> bfdSessions = new HashMap<>();

  /** The state of a BFD session, in the form that {@link VrrpDriver#onBfdState} accepts. */
  private record BfdSessionState(@Nullable Boolean up, String evidence) {}

  VrrpTrackers(
      Supplier<@Nullable VrrpDriver> driver,
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<String> warn) {
    this.driver = driver;
    this.scripts = new TrackScriptScheduler(runner, timers, this::onScriptResult);
    this.filesAndProcesses = new FileAndProcessTrackers(new FileAndProcessListener(), warn);
  }

  Map<String, OverdueCheck> overduePrograms(long nowNanos) {
    return programs.overdue(nowNanos);
  }

  TrackScriptScheduler scripts() {
    return scripts;
  }

  /**
   * Starts watching the configuration's files, processes and programs, and passes the known BFD
   * states to the driver.
   */
  void watch(VrrpDriver current, Configuration configuration) {
    filesAndProcesses.apply(
        trackedFiles(configuration),
        trackedProcesses(configuration),
        configuration.global().buffers().processMonitor());
    programs.apply(configuration.trackers().programs());
    publishBfdStates(current, configuration);
  }

  /**
   * Records the state of a BFD session, and passes it to the driver if the driver is running. See
   * {@link VrrpDriver#onBfdState}.
   */
  void onBfdState(String session, @Nullable Boolean up, String evidence) {
    synchronized (bfdSessions) {
      bfdSessions.put(session, new BfdSessionState(up, evidence));
      VrrpDriver current = driver.get();
      if (current != null) {
        current.onBfdState(session, up, evidence);
      }
    }
  }

  /** Passes the state of files and processes to the driver. */
  private final class FileAndProcessListener implements FileAndProcessTrackers.Sink {
    @Override
    public void file(String name, long value, String evidence) {
      VrrpDriver current = driver.get();
      if (current != null) {
        current.onFileValue(name, value, evidence);
      }
    }

    @Override
    public void processes(String name, boolean up, int running, String evidence) {
      VrrpDriver current = driver.get();
      if (current != null) {
        current.onProcessState(name, up, running, evidence);
      }
    }
  }

  private void onProgramState(String program, boolean up, String evidence) {
    VrrpDriver current = driver.get();
    if (current != null) {
      current.onProgramState(program, up, evidence);
    }
  }

  private void onScriptResult(String script, boolean success, String evidence) {
    VrrpDriver current = driver.get();
    if (current != null) {
      current.onScriptResult(script, success, evidence);
    }
  }

  /**
   * Passes the state of all BFD sessions to the driver, which may be new, or may have forgotten
   * sessions that no instance tracked.
   */
  private void publishBfdStates(VrrpDriver current, Configuration configuration) {
    Set<String> names =
        configuration.trackers().bfdInstances().stream()
            .map(BfdInstance::name)
            .collect(Collectors.toSet());
    synchronized (bfdSessions) {
      bfdSessions.keySet().retainAll(names);
      bfdSessions.forEach((name, state) -> current.onBfdState(name, state.up(), state.evidence()));
    }
  }

  /** Returns the files that an instance or a sync group tracks. */
  private static List<TrackFile> trackedFiles(Configuration configuration) {
    var used = new HashSet<String>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      instance.tracking().files().forEach(line -> used.add(line.name()));
    }
    for (VrrpSyncGroup group : configuration.syncGroups()) {
      group.tracking().files().forEach(line -> used.add(line.name()));
    }
    return configuration.trackers().files().stream()
        .filter(file -> used.contains(file.name()))
        .toList();
  }

  private static List<TrackProcess> trackedProcesses(Configuration configuration) {
    var used = new HashSet<String>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      instance.tracking().processes().forEach(line -> used.add(line.name()));
    }
    for (VrrpSyncGroup group : configuration.syncGroups()) {
      group.tracking().processes().forEach(line -> used.add(line.name()));
    }
    return configuration.trackers().processes().stream()
        .filter(process -> used.contains(process.name()))
        .toList();
  }

  @Override
  public void close() {
    scripts.apply(List.of());
    filesAndProcesses.close();
    programs.close();
  }
}
