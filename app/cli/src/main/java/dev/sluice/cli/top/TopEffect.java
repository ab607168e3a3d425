package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.top.TopRateCalculator.RowKey;
import java.util.List;

/**
 * An action that {@link TopViewModel}, the model of {@code sluice top}, wants carried out. The
 * model does no I/O, so it returns these effects to {@link TopEventLoop}. The session sends the
 * request to the daemon and passes the result back as a {@link TopEvent}.
 */
sealed interface TopEffect {
  /**
   * Reads the daemon's current state.
   *
   * @param open the services whose real servers are needed, too
   */
  record Poll(List<String> open) implements TopEffect {}

  /** Requests the text that {@code sluice why KIND NAME} prints. */
  record Explain(String kind, String name) implements TopEffect {
    static Explain of(RowKey rowKey) {
      String server = rowKey.server();
      return server == null
          ? new Explain("service", rowKey.service())
          : new Explain("real", server);
    }
  }

  /** Asks the daemon what a change would do, without applying it. */
  record DryRun(ServiceChange change) implements TopEffect {}

  /**
   * Applies a change that the user has confirmed.
   *
   * @param generation the configuration generation that the user has seen; if the daemon has
   *     another one, nothing is changed
   */
  record Apply(ServiceChange change, long generation) implements TopEffect {}

  /** Ends the session and restores the terminal. */
  record Quit() implements TopEffect {}
}
