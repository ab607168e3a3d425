package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The sessions of one command. Their failures begin with the director's name. */
final class Directors implements AutoCloseable {
  private final Function<Member, Session> connect;
  private final Map<Member, Session> sessions = new LinkedHashMap<>();

  Directors(Function<Member, Session> connect) {
    this.connect = connect;
  }

  /**
   * Begins to connect to all of them, so that the timeouts of unreachable directors run at the same
   * time. It locks none of them.
   */
  void connectAll(List<Member> members) {
    for (Member member : members) {
      try {
        sessions.computeIfAbsent(member, connect);
      } catch (CommandException _) {
        // The first request tries again, and reports the failure with the director's name.
      }
    }
  }

  <T> T ask(Member member, Step step, Class<T> answer) {
    try {
      return sessions.computeIfAbsent(member, connect).ask(step, answer);
    } catch (CommandException e) {
      throw new CommandException(e.exitCode(), member.name() + ": " + e.getMessage());
    }
  }

  /** Empty: its agent is older than this step. */
  <T> Optional<T> askIfKnown(Member member, Step step, Class<T> answer) {
    try {
      return Optional.of(ask(member, step, answer));
    } catch (CommandException e) {
      if (String.valueOf(e.getMessage()).endsWith(Wire.NOT_UNDERSTOOD)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Locks a director that is not to be changed. */
  Step.State look(Member member) {
    return askIfKnown(member, Step.Plain.LOOK, Step.State.class)
        .orElseGet(() -> ask(member, Step.Plain.OPEN, Step.State.class));
  }

  @Override
  public void close() {
    sessions.values().forEach(Session::close);
  }
}
