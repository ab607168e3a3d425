package dev.sluice.daemon.command;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.director.port.DirectorDrainState;
import dev.sluice.director.port.DirectorDrainState.Until;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores the director's {@link DirectorDrainState} in the files that all releases read, and decides
 * nothing.
 *
 * <ul>
 *   <li>{@code standing-back} has a time and a name for each instance on standby. An empty name
 *       stands for the whole director.
 *   <li>{@code drained} has the time since which the routes are drained.
 *   <li>{@code machine-drain} exists while only a command ends the drain. It is the only one of the
 *       files that survives a reboot, so it repeats the instances, and has a line with only a time
 *       for the routes.
 *   <li>{@code until-restart} is written by the command, as a {@link RestartDrain}.
 * </ul>
 *
 * <p>The core thread calls this class, and the files are written in the background.
 */
final class DrainFiles {
  private static final String NO_NAME = "";
  private static final String PERMISSIONS = "rw-r--r--";

  private final StateFile standby;
  private final StateFile routes;
  private final StateFile machine;
  private final StateFile restart;

  /** The last text of each file, so that a plain switchover does not wait for a synced write. */
  private final Map<StateFile, String> texts = new HashMap<>();

  DrainFiles(RuntimeDir runtime, Executor disk) {
    StateFileChecksum checksum = StateFileChecksum.FIRST_LINE;
    standby =
        StateFile.runtime(runtime.standbyFile(), "drained instances", PERMISSIONS, checksum, disk);
    routes =
        StateFile.runtime(
            runtime.drained(), "drain commands", PERMISSIONS, StateFileChecksum.NONE, disk);
    machine =
        StateFile.persistent(
            runtime.machineDrain(), "drains of this machine", PERMISSIONS, checksum, disk);
    restart =
        StateFile.runtime(
            runtime.untilRestart(), "drains for a restart", PERMISSIONS, checksum, disk);
  }

  /** Reads the state that the previous daemon has stored. A damaged file counts as missing. */
  DirectorDrainState load() {
    Map<String, Instant> permanent = read(machine);
    Map<String, Instant> instances = read(standby);
    Instant routesSince = read(routes).getOrDefault(NO_NAME, permanent.get(NO_NAME));
    Instant directorSince = instances.remove(NO_NAME);
    Until until = new Until.Reboot();
    if (!permanent.isEmpty()) {
      until = new Until.Command();
      directorSince = Collections.min(permanent.values());
      permanent.remove(NO_NAME);
      permanent.forEach(instances::putIfAbsent);
    }
    var state = new DirectorDrainState(instances, routesSince, directorSince, until);
    return RestartDrain.load(restart.path()).map(state::afterRestartDrain).orElse(state);
  }

  private Map<String, Instant> read(StateFile file) {
    Map<String, Instant> since = new HashMap<>();
    file.load(text -> Map.entry(text, parse(text)))
        .ifPresent(loaded -> {
          texts.put(file, loaded.getKey());
          since.putAll(loaded.getValue());
        });
    return since;
  }

  private static Map<String, Instant> parse(String text) {
    Map<String, Instant> since = new HashMap<>();
    for (String line : text.lines().toList()) {
      String[] fields = line.split(" ", 2);
      since.put(fields.length == 2 ? fields[1] : NO_NAME, Instant.parse(fields[0]));
    }
    if (since.isEmpty()) {
      throw new IllegalArgumentException("an empty file");
    }
    return since;
  }

  void store(DirectorDrainState state) {
    var instances = new StringBuilder();
    new TreeMap<>(state.instances())
        .forEach((name, since) -> instances.append(line(since, " " + name)));
    String routesLine = line(state.routesSince(), "");
    save(machine, state.until() instanceof Until.Command ? routesLine + instances : "");
    save(standby, line(state.directorSince(), " " + NO_NAME) + instances);
    save(routes, routesLine);
  }

  private static String line(@Nullable Instant since, String suffix) {
    return since == null ? "" : since + suffix + "\n";
  }

  private void save(StateFile file, String text) {
    if (!text.equals(Objects.requireNonNullElse(texts.put(file, text), ""))) {
      file.save(text.isEmpty() ? null : text);
    }
  }

  void deleteRestartDrain() {
    restart.save(null);
  }

  List<StateFile> all() {
    return List.of(machine, standby, routes, restart);
  }
}
