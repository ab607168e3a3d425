package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Counts expensive events across processes, a line each, in the existing file that {@code
 * SLUICE_TALLY} names: docs/development/build.md#the-cost-of-a-run.
 */
public enum Tally {
  /** A daemon has started. */
  DAEMON("daemon\n"),
  /** The kernel has verified a BPF program. */
  PROGRAM("program\n");

  private final String line;

  Tally(String line) {
    this.line = line;
  }

  /** Does nothing unless the variable is set. */
  public void add(int events) {
    String file = System.getenv("SLUICE_TALLY");
    if (file == null) {
      return;
    }
    try {
      Files.writeString(Path.of(file), line.repeat(events), StandardOpenOption.APPEND);
    } catch (IOException _) {
      // A process of another user, or in a container, goes uncounted.
    }
  }
}
