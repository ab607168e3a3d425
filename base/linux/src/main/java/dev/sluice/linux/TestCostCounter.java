package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Counts expensive events, so that the test suite can report the cost of a run
 * (docs/development/build.md#the-cost-of-a-run). Every process appends one line per event to the
 * existing file that the environment variable {@code SLUICE_TALLY} names. Without that variable
 * nothing is counted.
 */
public enum TestCostCounter {
  /** A daemon has started. */
  DAEMON("daemon\n"),
  /** The kernel has verified a BPF program. */
  PROGRAM("program\n");

  private final String line;

  TestCostCounter(String line) {
    this.line = line;
  }

  /** Records this number of events. Does nothing unless {@code SLUICE_TALLY} is set. */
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
