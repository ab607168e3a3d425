package dev.sluice.daemon.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.hooks.script.TrackScripts;
import dev.sluice.hooks.track.Trackings;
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
 * Tells the VRRP driver the state of tracked scripts, files, processes, programs and BFD sessions.
 */
final class VrrpTrackers implements AutoCloseable {
  private final Supplier<@Nullable VrrpDriver> driver;
  private final TrackScripts scripts;
  private final Trackings trackings;
  private final TrackedPrograms programs = new TrackedPrograms(this::programResult);

  /** BFD sessions by name; also the lock that keeps the driver's updates in order. */
  private final Map<String, Standing> bfdSessions = new HashMap<>();

  /** The state of a BFD session, as {@link VrrpDriver#bfd} takes it. */
  private record Standing(@Nullable Boolean up, String evidence) {}

  VrrpTrackers(
      Supplier<@Nullable VrrpDriver> driver,
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<String> warn) {
    this.driver = driver;
    this.scripts = new TrackScripts(runner, timers, this::scriptResult);
    this.trackings = new Trackings(new Seen(), warn);
  }

  TrackScripts scripts() {
    return scripts;
  }

  /** Begins to watch the files, processes and programs, and passes on the BFD sessions. */
  void watch(VrrpDriver to, Configuration configuration) {
    trackings.apply(
        tracked(configuration),
        trackedProcesses(configuration),
        configuration.global().buffers().processMonitor());
    programs.apply(configuration.trackers().programs());
    tellBfd(to, configuration);
  }

  /** Sets the state of a BFD session, see {@link VrrpDriver#bfd}. */
  void bfd(String session, @Nullable Boolean up, String evidence) {
    synchronized (bfdSessions) {
      bfdSessions.put(session, new Standing(up, evidence));
      VrrpDriver to = driver.get();
      if (to != null) {
        to.bfd(session, up, evidence);
      }
    }
  }

  /** Passes the state of files and processes to the driver. */
  private final class Seen implements Trackings.Sink {
    @Override
    public void file(String name, long value, String evidence) {
      VrrpDriver to = driver.get();
      if (to != null) {
        to.fileValue(name, value, evidence);
      }
    }

    @Override
    public void processes(String name, boolean up, int running, String evidence) {
      VrrpDriver to = driver.get();
      if (to != null) {
        to.processes(name, up, running, evidence);
      }
    }
  }

  private void programResult(String program, boolean up, String evidence) {
    VrrpDriver to = driver.get();
    if (to != null) {
      to.program(program, up, evidence);
    }
  }

  private void scriptResult(String script, boolean success, String evidence) {
    VrrpDriver to = driver.get();
    if (to != null) {
      to.scriptResult(script, success, evidence);
    }
  }

  /** Passes all sessions to the driver, which may be new, or have forgotten untracked ones. */
  private void tellBfd(VrrpDriver to, Configuration configuration) {
    Set<String> names =
        configuration.trackers().bfdInstances().stream()
            .map(BfdInstance::name)
            .collect(Collectors.toSet());
    synchronized (bfdSessions) {
      bfdSessions.keySet().retainAll(names);
      bfdSessions.forEach((name, standing) -> to.bfd(name, standing.up(), standing.evidence()));
    }
  }

  /** The files that an instance or a group tracks. */
  private static List<TrackFile> tracked(Configuration configuration) {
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
    trackings.close();
    programs.close();
  }
}
