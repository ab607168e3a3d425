package dev.sluice.api.maintenance;

import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The VRRP instances that {@code drain director --until-restart} has put on standby. The command
 * stores this, not the daemon, which at an upgrade is of the older version.
 *
 * @param masters they take their addresses back
 * @param backups they only leave standby
 */
public record RestartDrain(Set<String> masters, Set<String> backups) {
  public RestartDrain {
    masters = Set.copyOf(masters);
    backups = Set.copyOf(backups);
  }

  /** Writes a line for each instance. */
  public void store(Path file) throws IOException {
    var text = new StringBuilder();
    masters.forEach(name -> text.append("master ").append(name).append('\n'));
    backups.forEach(name -> text.append("backup ").append(name).append('\n'));
    AtomicFile.write(file, Checksum.FIRST_LINE.add(text.toString()), "rw-r--r--");
  }

  /** Empty: there is no such file, or it is damaged. */
  public static Optional<RestartDrain> load(Path file) {
    return StateFile.load(
        file, Checksum.FIRST_LINE, "this director stays drained", RestartDrain::parse);
  }

  private static RestartDrain parse(String text) {
    Set<String> masters = new HashSet<>();
    Set<String> backups = new HashSet<>();
    for (String line : text.lines().toList()) {
      String[] words = line.split(" ", 2);
      switch (words[0]) {
        case "master" -> masters.add(words[1]);
        case "backup" -> backups.add(words[1]);
        default -> throw new IllegalArgumentException(line);
      }
    }
    return new RestartDrain(masters, backups);
  }
}
