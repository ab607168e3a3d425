package dev.sluice.cli.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.daemon.process.RuntimeDirCheck;
import java.time.Duration;

/**
 * The process {@code sluice apply --agent -}, which a rollout starts on each director, locally or
 * through ssh. It is the remote end of an {@link AgentProcessSession}: it reads steps from standard
 * input, passes them to a {@link RolloutAgent}, and prints the responses.
 *
 * <p>When the input ends, the heartbeats stop, or a signal arrives, the process reverts any
 * unconfirmed configuration. So a change that cuts the director off undoes itself. Steps run on the
 * main thread, and the cleanup may also run in a shutdown hook.
 */
public final class RolloutAgentProcess {
  /**
   * The time without a heartbeat after which the agent gives up. The coordinator's host is then
   * dead, or the new configuration has cut the connection.
   */
  private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(30);

  private final LocalRolloutAgentHost host;
  private final RolloutAgent agent;
  private boolean ended;

  private RolloutAgentProcess(RuntimeDir runtime) {
    host = new LocalRolloutAgentHost(runtime);
    agent = new RolloutAgent(host);
  }

  /**
   * Executes the steps that arrive on standard input, until the input ends or the heartbeats stop.
   */
  public static int run(Subcommand.Context context) {
    // This lasts until the process ends, because the shutdown hook writes files too.
    var _ = RuntimeDirCheck.actAsDaemon(context.runtime());
    var process = new RolloutAgentProcess(context.runtime());
    Runtime.getRuntime().addShutdownHook(new Thread(process::end));
    try {
      new TimedLineReader(System.in)
          .linesUntilSilence(HEARTBEAT_TIMEOUT)
          .filter(line -> !line.isEmpty())
          .forEach(line -> context.terminal().raw().println(process.serve(line)));
    } finally {
      process.end();
    }
    return ExitCode.OK;
  }

  /**
   * Executes one request. The lock makes the shutdown hook wait until the current step has
   * finished.
   */
  private synchronized String serve(String line) {
    return ended ? "" : RolloutProtocolCodec.serve(line, agent);
  }

  private synchronized void end() {
    ended = true;
    agent.interruptDrain();
    try {
      agent.endTrial();
      host.removeOffered();
    } catch (CommandException _) {
      // The coordinator is gone, so the error cannot be reported. The daemon still reverts the
      // unconfirmed files at their timeout, or when it stops.
    }
  }
}
