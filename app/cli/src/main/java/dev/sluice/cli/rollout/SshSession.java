package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A session with another machine. All directors are contacted at the same time, but two ssh
 * processes must not ask for a password on one terminal at once. So the first attempt may ask
 * nothing, and an attempt that may ask begins only with this director's first request.
 */
final class SshSession implements Session {
  private final List<String> interactive;
  private @Nullable ProcessSession session;
  private boolean isInteractive;

  /**
   * Begins to connect.
   *
   * @param batch the command that asks no questions; null: there is none
   * @param interactive the command that may ask for a password, or to accept a host key
   */
  SshSession(@Nullable List<String> batch, List<String> interactive) {
    this.interactive = interactive;
    this.session = batch == null ? null : new ProcessSession(batch);
  }

  @Override
  public <T> T ask(Step step, Class<T> answer) {
    if (session != null) {
      try {
        return session.ask(step, answer);
      } catch (CommandException e) {
        if (isInteractive || !session.loginRefused()) {
          throw e;
        }
      }
    }
    isInteractive = true;
    session = new ProcessSession(interactive);
    return session.ask(step, answer);
  }

  @Override
  public void close() {
    if (session != null) {
      session.close();
    }
  }
}
