package dev.sluice.daemon.command;

import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;

/**
 * Stores the VRRP instances that are on standby, so that a restarted daemon knows them. An instance
 * on standby does not preempt, because an operator has moved its VIPs to another director. The file
 * has one line per instance, with the time at which the standby began and the name.
 *
 * <p>The file is in the runtime directory, so it does not survive a reboot. Thread-safe.
 */
final class StandbyInstanceFile {
  private final Path file;
  private Map<String, Instant> written;

  /** Whether the file lacks the last change, because its write has not succeeded. */
  private volatile boolean outdated;

  /** Loads the file. A missing or damaged file means that no instance is on standby. */
  StandbyInstanceFile(Path file) {
    this.file = file;
    this.written =
        StateFile.load(
                file,
                StateFileChecksum.FIRST_LINE,
                "the record of earlier switchovers is lost",
                StandbyInstanceFile::parse)
            .orElse(Map.of());
  }

  private static Map<String, Instant> parse(String text) {
    Map<String, Instant> since = new TreeMap<>();
    for (String line : text.lines().toList()) {
      int separator = line.indexOf(' ');
      since.put(line.substring(separator + 1), Instant.parse(line.substring(0, separator)));
    }
    return since;
  }

  /** Returns the instances on standby, each with the time at which its standby began. */
  synchronized Map<String, Instant> instances() {
    return Map.copyOf(written);
  }

  /** Writes the instances to the file if they have changed. Deletes the file if there are none. */
  synchronized void store(Map<String, Instant> next) throws IOException {
    if (next.equals(written) && !outdated) {
      return;
    }
    written = next;
    outdated = true;
    write(next);
    outdated = false;
  }

  boolean isOutdated() {
    return outdated;
  }

  /** Repeats a failed write. */
  synchronized void retry() {
    try {
      store(written);
    } catch (IOException _) {
      // The first failure has been reported, and the file stays outdated until the next retry.
    }
  }

  private void write(Map<String, Instant> next) throws IOException {
    if (next.isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    var text = new StringBuilder();
    next.forEach((name, since) -> text.append(since).append(' ').append(name).append('\n'));
    AtomicFile.write(file, StateFileChecksum.FIRST_LINE.add(text.toString()), "rw-r--r--");
  }
}
