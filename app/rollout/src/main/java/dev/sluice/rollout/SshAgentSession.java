package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Step;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RolloutAgentSession} with a director on another host, through ssh.
 *
 * <p>All directors are contacted at the same time, but two ssh processes must not prompt for a
 * password on one terminal at once. The first attempt therefore runs in batch mode. If its login is
 * refused, an interactive attempt follows during the director's first request. Requests are sent
 * one at a time from the main thread, so prompts cannot overlap.
 */
final class SshAgentSession implements RolloutAgentSession {
  private final Deque<List<String>> attempts;
  private @Nullable AgentProcessSession session;

  /**
   * Begins to connect.
   *
   * @param batch the commands that never prompt, in the order in which they are tried
   * @param interactive the command that may prompt for a password, or to accept a host key
   */
  SshAgentSession(List<List<String>> batch, List<String> interactive) {
    this.attempts = new ArrayDeque<>(batch);
    this.session = batch.isEmpty() ? null : new AgentProcessSession(attempts.remove());
    attempts.add(interactive);
  }

  @Override
  public <T> T request(Step step, Class<T> responseType) {
    while (true) {
      if (session != null) {
        try {
          return session.request(step, responseType);
        } catch (CommandException e) {
          if (attempts.isEmpty() || !session.loginRefused()) {
            throw e;
          }
        }
      }
      session = new AgentProcessSession(attempts.remove());
    }
  }

  @Override
  public void close() {
    if (session != null) {
      session.close();
    }
  }
}
