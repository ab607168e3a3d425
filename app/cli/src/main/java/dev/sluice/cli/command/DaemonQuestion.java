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

/** A question to the running daemon; where none answers, or it refuses, the verb ends. */
public final class DaemonQuestion {
  private DaemonQuestion() {}

  /** Something that is asked on a connection. */
  public interface Question<T> {
    T put(Connection daemon) throws NoDaemonException, RefusedException;
  }

  /** Connects and asks. */
  public static <T> T ask(RuntimeDir runtime, Question<T> question) {
    try (var daemon = ControlClient.open(runtime)) {
      return question.put(daemon);
    } catch (NoDaemonException e) {
      boolean others = e.absent() && !runtime.asked() && !DaemonDirectories.further().isEmpty();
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

  /** The daemon's answer as a record. */
  public static <T> T ask(RuntimeDir runtime, Request request, Class<T> answer) {
    return ask(runtime, daemon -> daemon.ask(request, answer));
  }

  /** The daemon's state without its services, as every version answers it. */
  public static StatusReport status(RuntimeDir runtime) {
    return ask(runtime, Request.Status.withoutServices(), StatusReport.class);
  }

  /**
   * Gives an order, and returns its answer, one line of JSON. A daemon that is older than this
   * command may not know it.
   *
   * @param signal asks the daemon for the same in any version
   */
  public static String order(Connection daemon, Request request, DaemonSignal signal)
      throws NoDaemonException, RefusedException {
    try {
      return daemon.ask(request);
    } catch (RefusedException e) {
      if (!e.unknown()) {
        throw e;
      }
      long pid = daemon.ask(Request.Status.withoutServices(), StatusReport.class).pid();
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
   * Prints a text of the daemon.
   *
   * @return whether it is new enough to make it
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
