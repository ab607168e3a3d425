package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.cli.command.CommandException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The way to the daemon. Where it does not answer, a {@link CommandException} says why. */
public interface DaemonLink {
  /**
   * Asks how everything stands.
   *
   * @param open services whose servers are wanted, too
   */
  Reading look(List<String> open);

  /** What {@code sluice why KIND NAME} prints. */
  String why(String kind, String name);

  /**
   * Changes a service or server.
   *
   * @param dryRun only say what would change
   * @param generation that the user has seen; null: any
   */
  ServiceChangesAnswer change(ServiceChange change, boolean dryRun, @Nullable Long generation);
}
