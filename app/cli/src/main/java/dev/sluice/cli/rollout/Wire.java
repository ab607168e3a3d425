package dev.sluice.cli.rollout;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.nio.file.InvalidPathException;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The lines between the command and an agent: a mark, a kind, and JSON or a word. The mark has the
 * protocol's version, and sets them apart from what a login script prints. Empty lines are
 * heartbeats.
 */
final class Wire {
  static final String MARK = "sluice-rollout-1 ";

  /** Every release answers an unknown step with these words, and goes on. */
  static final String NOT_UNDERSTOOD =
      "a message was cut off or not understood: are both versions of sluice the same?";

  private static final String ANSWER = "answer";

  /** The kind of that answer, as in {@code Failure.Code}. Older agents send "failed". */
  private static final String UNKNOWN_REQUEST = "unknown_request";

  private static final Map<String, Integer> FAILURES =
      Map.of("busy", Agent.BUSY, "stopped", Agent.STOPPED);

  private Wire() {}

  static String request(Step step) {
    return line(step.getClass().getSimpleName(), step);
  }

  /** Has an agent answer a request. */
  static String serve(String request, Agent agent) {
    Step step;
    try {
      step = step(request);
    } catch (CommandException _) {
      return MARK + UNKNOWN_REQUEST + " " + NOT_UNDERSTOOD;
    }
    try {
      return line(ANSWER, agent.carryOut(step));
    } catch (InvalidPathException _) {
      return MARK + "failed the name of an included file needs a UTF-8 locale there; rename it";
    } catch (CommandException e) {
      return MARK
          + FAILURES.entrySet().stream()
              .filter(kind -> kind.getValue() == e.exitCode())
              .map(Map.Entry::getKey)
              .findAny()
              .orElse("failed")
          + " "
          + String.valueOf(e.getMessage()).replaceAll("\\R", " ");
    }
  }

  static <T> T answer(String line, Class<T> type) {
    String[] words = words(line);
    if (words[0].equals(UNKNOWN_REQUEST)) {
      throw garbled();
    }
    if (!words[0].equals(ANSWER)) {
      throw new CommandException(FAILURES.getOrDefault(words[0], ExitCode.FAILED), words[1]);
    }
    return parse(type, words[1]);
  }

  private static Step step(String line) {
    String[] words = words(line);
    for (Class<?> kind : Step.class.getPermittedSubclasses()) {
      if (kind.getSimpleName().equals(words[0])) {
        return (Step) parse(kind, words[1]);
      }
    }
    throw garbled();
  }

  private static String line(String kind, Object value) {
    return MARK + kind + " " + (value instanceof Enum<?> word ? word.name() : Api.toJson(value));
  }

  private static String[] words(String line) {
    int at = line.indexOf(MARK);
    String[] words = at < 0 ? new String[0] : line.substring(at + MARK.length()).split(" ", 2);
    if (words.length != 2) {
      throw garbled();
    }
    return words;
  }

  private static <T> T parse(Class<T> type, String json) {
    try {
      return type.isEnum()
          ? Stream.of(type.getEnumConstants())
              .filter(word -> word.toString().equals(json))
              .findAny()
              .orElseThrow()
          : Objects.requireNonNull(Api.from(type, json));
    } catch (RuntimeException _) {
      throw garbled();
    }
  }

  private static CommandException garbled() {
    return CommandException.failed(NOT_UNDERSTOOD);
  }
}
