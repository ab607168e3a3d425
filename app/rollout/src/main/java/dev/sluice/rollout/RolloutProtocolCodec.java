package dev.sluice.rollout;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.OldestRelease;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Step;
import java.nio.file.InvalidPathException;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Encodes and decodes the line protocol between a rollout's coordinator ({@link
 * AgentProcessSession}) and a {@link RolloutAgent}.
 *
 * <p>Each message is one line with a marker, a kind, and a payload. The marker has the protocol's
 * version, and distinguishes messages from what a login script prints. In a request, the kind is
 * the simple class name of the {@link Step}, so these names must not change. The payload is JSON,
 * the name of an enum constant, or an error message. Empty lines are heartbeats.
 */
final class RolloutProtocolCodec {
  static final String MARKER = "sluice-rollout-1 ";

  /** The reason for which a director's agent is refused. */
  static final String TOO_OLD =
      "its sluice is older than "
          + OldestRelease.VERSION
          + ", which is too old for --all; upgrade it";

  private static final String NOT_UNDERSTOOD =
      "a message was cut off or not understood: are both versions of sluice the same?";

  private static final String RESPONSE = "answer";

  /**
   * The kind of the response to an unknown step, as in {@code Failure.Code}. The session stays
   * open.
   */
  private static final String UNKNOWN_REQUEST = "unknown_request";

  private static final Map<String, Integer> FAILURES =
      Map.of("busy", RolloutAgent.BUSY, "stopped", RolloutAgent.STOPPED);

  private RolloutProtocolCodec() {}

  static String encodeRequest(Step step) {
    return encodeLine(step.getClass().getSimpleName(), step);
  }

  /** Decodes a request, lets the agent execute it, and returns the encoded response. */
  static String serve(String request, RolloutAgent agent) {
    Step step;
    try {
      step = decodeStep(request);
    } catch (CommandException _) {
      return MARKER + UNKNOWN_REQUEST + " " + NOT_UNDERSTOOD;
    }
    try {
      return encodeLine(RESPONSE, agent.execute(step));
    } catch (InvalidPathException _) {
      return MARKER + "failed the name of an included file needs a UTF-8 locale there; rename it";
    } catch (CommandException e) {
      return MARKER
          + FAILURES.entrySet().stream()
              .filter(kind -> kind.getValue() == e.exitCode())
              .map(Map.Entry::getKey)
              .findAny()
              .orElse("failed")
          + " "
          + String.valueOf(e.getMessage()).replaceAll("\\R", " ");
    }
  }

  static <T> T decodeResponse(String line, Class<T> type) {
    String[] words = split(line);
    if (words[0].equals(UNKNOWN_REQUEST)) {
      throw garbled();
    }
    if (!words[0].equals(RESPONSE)) {
      throw new CommandException(FAILURES.getOrDefault(words[0], ExitCode.FAILED), words[1]);
    }
    return parse(type, words[1]);
  }

  private static Step decodeStep(String line) {
    String[] words = split(line);
    for (Class<?> kind : Step.class.getPermittedSubclasses()) {
      if (kind.getSimpleName().equals(words[0])) {
        return (Step) parse(kind, words[1]);
      }
    }
    throw garbled();
  }

  private static String encodeLine(String kind, Object value) {
    return MARKER
        + kind
        + " "
        + (value instanceof Enum<?> word ? word.name() : ApiJson.toJson(value));
  }

  private static String[] split(String line) {
    int at = line.indexOf(MARKER);
    String[] words = at < 0 ? new String[0] : line.substring(at + MARKER.length()).split(" ", 2);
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
          : Objects.requireNonNull(ApiJson.from(type, json));
    } catch (RuntimeException _) {
      throw garbled();
    }
  }

  private static CommandException garbled() {
    return CommandException.failed(NOT_UNDERSTOOD);
  }
}
