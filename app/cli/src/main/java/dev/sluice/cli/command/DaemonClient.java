package dev.sluice.cli.command;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.DaemonConnection;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import java.io.PrintStream;
import java.util.List;

/**
 * Sends requests from a subcommand to the running daemon over its control socket. The calls block,
 * and {@link #request} opens a new connection each time. If no daemon responds, or the daemon
 * refuses the request, the subcommand ends with a {@link CommandException} that says why.
 */
public final class DaemonClient {
  private DaemonClient() {}

  /** One or more requests that are sent on an open connection. */
  public interface Exchange<T> {
    T run(Connection daemon) throws NoDaemonException, RefusedException;
  }

  /** Connects to the daemon, runs the exchange, and closes the connection. */
  public static <T> T request(RuntimeDir runtime, Exchange<T> exchange) {
    try (var daemon = ControlClient.open(runtime)) {
      return exchange.run(daemon);
    } catch (NoDaemonException e) {
      boolean others =
          e.absent() && !runtime.isExplicit() && !DaemonDirectories.additionalDaemons().isEmpty();
      throw CommandException.failed(
          e.getMessage()
              + (others ? "; other daemons run here: choose one with --pid-file FILE" : ""));
    } catch (RefusedException e) {
      throw CommandException.failed(
          e.unknown()
              ? "the daemon is older than this command and does not support it: restart the"
                  + " daemon"
              : "the daemon answers: " + e.getMessage());
    }
  }

  /** Sends one request and returns the parsed response. */
  public static <T> T request(RuntimeDir runtime, Request request, Class<T> responseType) {
    return request(runtime, daemon -> daemon.send(request, responseType));
  }

  /** Returns this class's way to the daemon, for code outside the command line. */
  public static DaemonConnection to(RuntimeDir runtime) {
    return new DaemonConnection() {
      @Override
      public <T> T request(Request request, Class<T> responseType) {
        return DaemonClient.request(runtime, request, responseType);
      }
    };
  }

  /** Returns the daemon's status without its services. */
  public static StatusReport status(RuntimeDir runtime) {
    return request(runtime, Request.Status.withoutServices(), StatusReport.class);
  }

  /**
   * Asks the daemon to format the output of a command line, and copies that output to {@code out}.
   */
  public static void copyText(Connection daemon, List<String> words, PrintStream out)
      throws NoDaemonException, RefusedException {
    daemon.copyText(new Request.Text(words), out);
  }
}
