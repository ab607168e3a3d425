package dev.sluice.rollout;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A drain or undrain that an agent runs for an operator on another director. It is the ordinary
 * command in a process of its own, so it has the same tests, output and exit status.
 */
public final class AgentDrain {
  public static final Set<String> KINDS = Set.of("director", "machine");

  private static final Pattern ADDRESS = Pattern.compile("[\\p{XDigit}.:]+");

  /** A rule of sudo that allows the agent must not allow an option such as {@code --ssh}. */
  private static final Pattern OPTION =
      Pattern.compile("--(wait|force|dry-run|until-restart|json|(deadline|then|keep|output)=.*)");

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** The streams of a process that has ended are closed within this time. */
  private static final Duration LAST_LINE_TIMEOUT = Duration.ofSeconds(5);

  private final Process process;
  private final TimedLineReader out;
  private final TimedLineReader err;

  /**
   * Starts the command.
   *
   * @param sluice the command line that runs sluice on this host
   */
  AgentDrain(List<String> sluice, Step.Drain step, RuntimeDir runtime) {
    List<String> words = step.arguments();
    if (words.size() < 3
        || !Set.of("drain", "undrain").contains(words.get(0))
        || !KINDS.contains(words.get(1))
        || !ADDRESS.matcher(words.get(2)).matches()
        || !words.stream().skip(3).allMatch(OPTION.asMatchPredicate())) {
      throw CommandException.failed(
          "the agent only drains and undrains a director or a machine, with their options");
    }
    var command = new ArrayList<>(sluice);
    command.addAll(words);
    var builder = new ProcessBuilder(command);
    builder.environment().put("SUDO_USER", step.user());
    if (runtime.isExplicit()) {
      builder.environment().put(RuntimeDir.VARIABLE, runtime.directory().toString());
    }
    try {
      process = builder.start();
    } catch (IOException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    }
    out = new TimedLineReader(process.getInputStream());
    err = new TimedLineReader(process.getErrorStream());
  }

  /** Waits a moment, and returns what the command has printed meanwhile. */
  Step.Output poll() {
    boolean ended;
    try {
      ended = process.waitFor(POLL_INTERVAL);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      ended = false;
    }
    Duration silence = ended ? LAST_LINE_TIMEOUT : Duration.ZERO;
    return new Step.Output(
        out.linesUntilSilence(silence).toList(),
        err.linesUntilSilence(silence).toList(),
        ended ? process.exitValue() : null);
  }

  /** Ends the command as Ctrl-C would. The daemon completes what it has received. */
  void interrupt() {
    process.destroy();
  }
}
