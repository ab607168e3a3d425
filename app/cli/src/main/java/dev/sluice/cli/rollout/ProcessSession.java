package dev.sluice.cli.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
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

/** A session with an agent that a command starts, here or through ssh. */
final class ProcessSession implements Session {
  /** Enough to type a password, or to load the largest file. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(2);

  private static final int HEARTBEAT_SECONDS = 2;
  private static final int EXIT_SECONDS = 10;
  private static final int SSH_FAILED = 255;
  private static final int NOT_FOUND = 127;

  /** What ssh says in batch mode where it would otherwise have asked a question. */
  private static final Pattern LOGIN_REFUSED =
      Pattern.compile("Permission denied|Host key verification failed|authentication failures");

  private final Process process;
  private final PrintStream input;
  private final Lines output;
  private final Lines errors;

  /** Writing blocks when the other end is gone. */
  private final ScheduledExecutorService writer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

  private boolean asked;
  private boolean answered;
  private boolean loginRefused;
  private @Nullable String lost;

  ProcessSession(List<String> command) {
    try {
      process = new ProcessBuilder(command).start();
    } catch (IOException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    }
    input = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    output = new Lines(process.getInputStream());
    errors = new Lines(process.getErrorStream());
    var _ =
        writer.scheduleWithFixedDelay(
            input::println, HEARTBEAT_SECONDS, HEARTBEAT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public <T> T ask(Step step, Class<T> answer) {
    if (lost == null) {
      asked = true;
      String request = Wire.request(step);
      writer.execute(() -> input.println(request));
      Optional<String> line =
          output.until(ANSWER_TIMEOUT).filter(text -> text.contains(Wire.MARK)).findFirst();
      if (line.isPresent()) {
        answered = true;
        return Wire.answer(line.get(), answer);
      }
      lost = explainLoss();
      close();
    }
    throw CommandException.failed(lost);
  }

  /** Whether the session has failed because ssh could connect, but could not log in. */
  boolean loginRefused() {
    return loginRefused;
  }

  private String explainLoss() {
    if (!exits()) {
      return "it has not answered for " + ANSWER_TIMEOUT.toSeconds() + " s";
    }
    List<String> lines =
        errors.until(Duration.ofSeconds(1)).filter(line -> !line.isBlank()).toList();
    String said = lines.isEmpty() ? "exit status " + process.exitValue() : lines.getLast().strip();
    loginRefused = !answered && lines.stream().anyMatch(LOGIN_REFUSED.asPredicate());
    if (answered) {
      return "the connection was lost (" + said + ")";
    }
    if (said.contains("--agent") && process.exitValue() == ExitCode.USAGE) {
      return "its sluice is too old for --all; upgrade it";
    }
    return "it cannot be reached ("
        + said
        + ")"
        + switch (process.exitValue()) {
          case SSH_FAILED ->
              "; --ssh sets the user, port or key, as in --ssh 'ssh -l admin' --sudo";
          case NOT_FOUND -> "; ssh must be installed here, and sluice there";
          default -> said.startsWith("sudo:") ? "; sudo must allow sluice without a password" : "";
        };
  }

  private boolean exits() {
    try {
      return process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS);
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
      if (!asked || !exits()) {
        process.descendants().forEach(ProcessHandle::destroy);
        process.toHandle().destroy();
      }
    }
  }
}
