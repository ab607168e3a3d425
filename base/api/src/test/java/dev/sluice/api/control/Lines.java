package dev.sluice.api.control;

import dev.sluice.api.Answer;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.Request;
import java.nio.charset.StandardCharsets;

/** Answers of a daemon as lines of JSON. */
final class Lines {
  static final Answer EMPTY = answer("{}");

  private Lines() {}

  static Answer answer(String line) {
    return out -> out.write(line.getBytes(StandardCharsets.UTF_8));
  }

  /** Asks on a connection of its own. */
  static String ask(RuntimeDir runtime, Request request)
      throws NoDaemonException, RefusedException {
    try (var daemon = ControlClient.open(runtime)) {
      return daemon.send(request);
    }
  }
}
