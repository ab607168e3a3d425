package dev.sluice.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Step;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RolloutAgentSession} over the standard input and output of a child process, which runs a
 * {@link RolloutAgentProcess} locally or through ssh. {@link RolloutProtocolCodec} encodes the
 * messages.
 *
 * <p>The caller's thread blocks for each response. A writer thread sends the requests, and an empty
 * line every two seconds as a heartbeat. If the process ends or stays silent, its exit status and
 * standard error are turned into an explanation for the operator.
 */
public final class AgentProcessSession implements RolloutAgentSession {
  /**
   * How long to wait for a response. This is long enough to type a password, or to load the largest
   * file.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(2);

  private static final int HEARTBEAT_SECONDS = 2;
  private static final int EXIT_TIMEOUT_SECONDS = 10;
  private static final int EXIT_SSH_FAILED = 255;
  private static final int EXIT_COMMAND_NOT_FOUND = 127;

  /** Matches the errors that ssh prints in batch mode where it would otherwise have prompted. */
  private static final Pattern LOGIN_REFUSED =
      Pattern.compile("Permission denied|Host key verification failed|authentication failures");

  private final Process process;
  private final PrintStream input;
  private final TimedLineReader output;
  private final TimedLineReader errors;

  /** Writes on a separate thread, because a write blocks when the other end is gone. */
  private final ScheduledExecutorService writer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

  private boolean requestSent;
  private boolean responseReceived;
  private boolean loginRefused;
  private @Nullable String failureReason;

  public AgentProcessSession(List<String> command) {
    try {
      process = new ProcessBuilder(command).start();
    } catch (IOException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    }
    input = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    output = new TimedLineReader(process.getInputStream());
    errors = new TimedLineReader(process.getErrorStream());
    var _ =
        writer.scheduleWithFixedDelay(
            input::println, HEARTBEAT_SECONDS, HEARTBEAT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public <T> T request(Step step, Class<T> responseType) {
    if (failureReason == null) {
      requestSent = true;
      String request = RolloutProtocolCodec.encodeRequest(step);
      writer.execute(() -> input.println(request));
      Optional<String> line =
          output
              .linesUntilSilence(RESPONSE_TIMEOUT)
              .filter(text -> text.contains(RolloutProtocolCodec.MARKER))
              .findFirst();
      if (line.isPresent()) {
        responseReceived = true;
        return RolloutProtocolCodec.decodeResponse(line.get(), responseType);
      }
      failureReason = explainLoss();
      close();
    }
    throw CommandException.failed(failureReason);
  }

  /** Returns whether the session has failed because ssh could connect, but could not log in. */
  boolean loginRefused() {
    return loginRefused;
  }

  private String explainLoss() {
    if (!awaitExit()) {
      return "it has not answered for " + RESPONSE_TIMEOUT.toSeconds() + " s";
    }
    List<String> lines =
        errors.linesUntilSilence(Duration.ofSeconds(1)).filter(line -> !line.isBlank()).toList();
    String lastError =
        lines.isEmpty() ? "exit status " + process.exitValue() : lines.getLast().strip();
    loginRefused = !responseReceived && lines.stream().anyMatch(LOGIN_REFUSED.asPredicate());
    if (responseReceived) {
      return "the connection was lost (" + lastError + ")";
    }
    if (lastError.contains("--agent") && process.exitValue() == ExitCode.USAGE) {
      return RolloutProtocolCodec.TOO_OLD;
    }
    return "it cannot be reached ("
        + lastError
        + ")"
        + switch (process.exitValue()) {
          case EXIT_SSH_FAILED ->
              "; ssh must work for root, or for the user who runs sudo; --ssh 'ssh -l admin' --sudo sets another user";
          case EXIT_COMMAND_NOT_FOUND -> "; ssh must be installed here, and sluice there";
          default ->
              lastError.startsWith("sudo:")
                  ? "; allow it there in /etc/sudoers.d/sluice: USER ALL=(root) NOPASSWD: /usr/bin/sluice apply --agent -"
                  : "";
        };
  }

  private boolean awaitExit() {
    try {
      return process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    if (!writer.isShutdown()) {
      writer.execute(input::close);
      writer.shutdown();
      // An agent that got no request has nothing to undo, and its ssh may still be connecting.
      if (!requestSent || !awaitExit()) {
        process.descendants().forEach(ProcessHandle::destroy);
        process.toHandle().destroy();
      }
    }
  }
}
