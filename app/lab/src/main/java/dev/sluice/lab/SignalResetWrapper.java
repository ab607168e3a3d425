package dev.sluice.lab;

import java.util.ArrayList;
import java.util.List;

/**
 * Wraps a command line in {@code env --default-signal}, so that the program starts with no signal
 * ignored.
 *
 * <p>A shell makes its background jobs ignore SIGINT and SIGQUIT, and nohup(1) ignores SIGHUP.
 * Child processes inherit these settings, so without the wrapper a test's programs would behave
 * differently depending on how the test was started.
 */
final class SignalResetWrapper {
  /**
   * Whether env(1) has the option, which coreutils 8.31 and later do. Otherwise commands are left
   * unchanged.
   */
  private static final boolean SUPPORTED =
      ExternalCommand.find("env").isPresent()
          && ExternalCommand.run(List.of("env", "--default-signal", "true")).status() == 0;

  private SignalResetWrapper() {}

  /** Returns the wrapped command. The program keeps the process ID, because env execs it. */
  static List<String> wrap(List<String> command) {
    if (!SUPPORTED) {
      return command;
    }
    List<String> full = new ArrayList<>(List.of("env", "--default-signal"));
    full.addAll(command);
    return full;
  }
}
