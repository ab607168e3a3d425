package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** The sessions of one command. Their failures begin with the director's name. */
final class Directors implements AutoCloseable {
  private final Function<Member, Session> connect;
  private final Map<Member, Session> sessions = new LinkedHashMap<>();

  Directors(Function<Member, Session> connect) {
    this.connect = connect;
  }

  <T> T ask(Member member, Step step, Class<T> answer) {
    try {
      return sessions.computeIfAbsent(member, connect).ask(step, answer);
    } catch (CommandException e) {
      throw new CommandException(e.exitCode(), member.name() + ": " + e.getMessage());
    }
  }

  @Override
  public void close() {
    sessions.values().forEach(Session::close);
  }
}
