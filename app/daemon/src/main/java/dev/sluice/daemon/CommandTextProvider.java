package dev.sluice.daemon;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.status.StatusReport;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets the daemon render the output of commands that print long lists, such as {@code sluice
 * status} and {@code ipvsadm -Ln}. The daemon renders the text while it sends it, so the command
 * only copies text instead of parsing JSON for a hundred thousand servers.
 *
 * <p>The rendering code belongs to the command-line module, which the daemon must not import. That
 * module therefore passes an implementation to {@link Daemon#run}.
 */
@FunctionalInterface
public interface CommandTextProvider {
  /**
   * Returns the renderer for a command's output.
   *
   * @param commandLine the words of the command, such as {@code status wide}
   * @return null if the daemon does not render the output of this command
   */
  @Nullable Renderer findRenderer(List<String> commandLine);

  /** Renders the output of one command. */
  @FunctionalInterface
  interface Renderer {
    /** Writes the output, streaming it where possible instead of building it in memory. */
    void write(DaemonState daemon, PrintStream out);
  }

  /**
   * The daemon's state, as a renderer reads it. The lists in the results are lazy: their elements
   * are produced while they are read.
   */
  interface DaemonState {
    /**
     * Returns the status of the daemon.
     *
     * @param name selects the services, as in {@link dev.sluice.api.request.Request.Status}
     */
    StatusReport status(@Nullable String name);

    /**
     * Returns the services in the form in which ipvsadm lists them.
     *
     * @param serviceKey the only service to return, or null for all services
     * @param countTemplates whether to count the persistence templates that point to each server,
     *     which requires a scan of the whole connection table
     */
    IpvsTable services(@Nullable IpvsKey serviceKey, boolean countTemplates);

    /**
     * Returns all services in the order in which ipvsadm lists them. Sorting the result of {@link
     * #services} instead would keep all servers in memory, and cause long garbage collection
     * pauses.
     */
    IpvsTable sortedServices(boolean countTemplates);

    /** Returns the connections in the form in which ipvsadm lists them. */
    IpvsTable connections();
  }
}
