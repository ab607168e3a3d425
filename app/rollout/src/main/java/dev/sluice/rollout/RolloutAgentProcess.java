package dev.sluice.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.DaemonConnection;
import dev.sluice.daemon.process.RuntimeDirCheck;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;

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

  private RolloutAgentProcess(LocalRolloutAgentHost host) {
    this.host = host;
    agent = new RolloutAgent(host);
  }

  /**
   * Executes the steps that arrive on standard input, until the input ends or the heartbeats stop.
   *
   * @param launcher the command that starts sluice again
   */
  public static int run(
      RuntimeDir runtime, DaemonConnection daemon, List<String> launcher, PrintStream out) {
    // This lasts until the process ends, because the shutdown hook writes files too.
    var _ = RuntimeDirCheck.actAsDaemon(runtime);
    var process = new RolloutAgentProcess(new LocalRolloutAgentHost(runtime, daemon, launcher));
    Runtime.getRuntime().addShutdownHook(new Thread(process::end));
    try {
      new TimedLineReader(System.in)
          .linesUntilSilence(HEARTBEAT_TIMEOUT)
          .filter(line -> !line.isEmpty())
          .forEach(line -> out.println(process.serve(line)));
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
