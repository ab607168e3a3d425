package dev.sluice.cli.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Verb;
import java.time.Duration;

/** {@code sluice apply --agent -}: the other end of a {@link ProcessSession}. */
public final class AgentProcess {
  /** Without a heartbeat for so long, the command's machine is dead or the trial has cut it off. */
  private static final Duration SILENCE = Duration.ofSeconds(30);

  private final LocalMachine machine;
  private final Agent agent;
  private boolean ended;

  private AgentProcess(RuntimeDir runtime) {
    machine = new LocalMachine(runtime);
    agent = new Agent(machine);
  }

  /** Carries out the steps on standard input. */
  public static int run(Verb.Context context) {
    var process = new AgentProcess(context.runtime());
    Runtime.getRuntime().addShutdownHook(new Thread(process::end));
    try {
      new Lines(System.in)
          .until(SILENCE)
          .filter(line -> !line.isEmpty())
          .forEach(line -> context.terminal().raw().println(process.serve(line)));
    } finally {
      process.end();
    }
    return ExitCode.OK;
  }

  /** A signal lets the present step finish. */
  private synchronized String serve(String line) {
    return ended ? "" : Wire.serve(line, agent);
  }

  private synchronized void end() {
    ended = true;
    try {
      agent.endTrial();
      machine.removeOffered();
    } catch (CommandException _) {
      // Nobody listens any more. The trial ends with its time, or with the daemon.
    }
  }
}
