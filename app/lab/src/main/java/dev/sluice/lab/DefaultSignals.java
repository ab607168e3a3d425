package dev.sluice.lab;

import java.util.ArrayList;
import java.util.List;

/**
 * Starts programs so that they get every signal. A shell has its background jobs ignore SIGINT and
 * SIGQUIT, and nohup(1) SIGHUP; all that they start inherits that, and so the programs of a test
 * would depend on how the test was started.
 */
final class DefaultSignals {
  /** env(1) of coreutils 8.31 and later; others leave it as it is. */
  private static final boolean KNOWN =
      Command.find("env").isPresent()
          && Command.run(List.of("env", "--default-signal", "true")).status() == 0;

  private DefaultSignals() {}

  /** The command, begun with no signal ignored; it keeps its process. */
  static List<String> with(List<String> command) {
    if (!KNOWN) {
      return command;
    }
    List<String> full = new ArrayList<>(List.of("env", "--default-signal"));
    full.addAll(command);
    return full;
  }
}
