package dev.sluice.cli.command;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.daemon.process.DaemonSignal;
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

  /** Returns the daemon's status without its services. Every version supports this request. */
  public static StatusReport status(RuntimeDir runtime) {
    return request(runtime, Request.Status.withoutServices(), StatusReport.class);
  }

  /**
   * Sends a command and returns the response, one line of JSON. A daemon that is older than this
   * program may not know the command.
   *
   * @param signal the signal with the same effect in every version, which the error message then
   *     recommends
   */
  public static String sendCommand(Connection daemon, Request request, DaemonSignal signal)
      throws NoDaemonException, RefusedException {
    try {
      return daemon.send(request);
    } catch (RefusedException e) {
      if (!e.unknown()) {
        throw e;
      }
      long pid = daemon.send(Request.Status.withoutServices(), StatusReport.class).pid();
      throw CommandException.failed(
          "the daemon is older than this command and does not know '"
              + request.verb()
              + "': 'kill -"
              + signal
              + " "
              + pid
              + "' has the same effect");
    }
  }

  /**
   * Asks the daemon to format the output of a command line, and copies that output to {@code out}.
   *
   * @return false if the daemon is too old to format it
   */
  public static boolean copyText(Connection daemon, List<String> words, PrintStream out)
      throws NoDaemonException, RefusedException {
    try {
      daemon.copyText(new Request.Text(words), out);
      return true;
    } catch (RefusedException e) {
      if (!e.unknown()) {
        throw e;
      }
      return false;
    }
  }
}
