package dev.sluice.api.maintenance;

import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The VRRP instances that {@code drain director --until-restart} has put on standby, so that they
 * do not preempt. The next daemon loads this list from a file and ends their standby. The command
 * writes the file rather than the daemon, because during an upgrade the running daemon is still of
 * the older version.
 *
 * @param masters the instances that were master, and take their addresses back
 * @param backups the instances that were backup, and only leave standby
 */
public record RestartDrain(Set<String> masters, Set<String> backups) {
  public RestartDrain {
    masters = Set.copyOf(masters);
    backups = Set.copyOf(backups);
  }

  /** Writes the file atomically, with one line for each instance. */
  public void store(Path file) throws IOException {
    var text = new StringBuilder();
    masters.forEach(name -> text.append("master ").append(name).append('\n'));
    backups.forEach(name -> text.append("backup ").append(name).append('\n'));
    AtomicFile.write(file, StateFileChecksum.FIRST_LINE.add(text.toString()), "rw-r--r--");
  }

  /** Loads the file. Returns an empty result if the file is missing or damaged. */
  public static Optional<RestartDrain> load(Path file) {
    return StateFile.load(
        file, StateFileChecksum.FIRST_LINE, "this director stays drained", RestartDrain::parse);
  }

  private static RestartDrain parse(String text) {
    Set<String> masters = new HashSet<>();
    Set<String> backups = new HashSet<>();
    for (String line : text.lines().toList()) {
      String[] tokens = line.split(" ", 2);
      switch (tokens[0]) {
        case "master" -> masters.add(tokens[1]);
        case "backup" -> backups.add(tokens[1]);
        default -> throw new IllegalArgumentException(line);
      }
    }
    return new RestartDrain(masters, backups);
  }
}
