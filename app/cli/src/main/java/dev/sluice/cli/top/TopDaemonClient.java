package dev.sluice.cli.top;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The requests that {@code sluice top} sends to the daemon. {@link TopCommand} implements them over
 * the control socket, and {@link TopEventLoop} calls them. Each call blocks, and throws a {@link
 * CommandException} with the reason if the daemon does not respond.
 */
public interface TopDaemonClient {
  /**
   * Reads the daemon's current state.
   *
   * @param open the services whose real servers are needed, too
   */
  DaemonStatusSample poll(List<String> open);

  /** Returns the text that {@code sluice why KIND NAME} prints. */
  String why(String kind, String name);

  /**
   * Changes a service or a server.
   *
   * @param dryRun whether only to report what would change
   * @param generation the configuration generation that the user has seen, or null to accept any
   */
  ServiceChangesAnswer change(ServiceChange change, boolean dryRun, @Nullable Long generation);
}
