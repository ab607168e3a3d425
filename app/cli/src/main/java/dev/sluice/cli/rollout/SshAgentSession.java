package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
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
  private final List<String> interactive;
  private @Nullable AgentProcessSession session;
  private boolean isInteractive;

  /**
   * Begins to connect.
   *
   * @param batch the command that never prompts, or null if there is none
   * @param interactive the command that may prompt for a password, or to accept a host key
   */
  SshAgentSession(@Nullable List<String> batch, List<String> interactive) {
    this.interactive = interactive;
    this.session = batch == null ? null : new AgentProcessSession(batch);
  }

  @Override
  public <T> T request(Step step, Class<T> responseType) {
    if (session != null) {
      try {
        return session.request(step, responseType);
      } catch (CommandException e) {
        if (isInteractive || !session.loginRefused()) {
          throw e;
        }
      }
    }
    isInteractive = true;
    session = new AgentProcessSession(interactive);
    return session.request(step, responseType);
  }

  @Override
  public void close() {
    if (session != null) {
      session.close();
    }
  }
}
