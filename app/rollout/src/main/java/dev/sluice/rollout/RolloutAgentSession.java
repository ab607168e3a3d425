package dev.sluice.rollout;

import dev.sluice.api.rollout.Step;

/**
 * The connection from the coordinator of a rollout (a configuration change on all directors) to the
 * {@link RolloutAgent} on one director. Closing or losing the session unlocks the director and
 * reverts an unconfirmed configuration.
 */
public interface RolloutAgentSession extends AutoCloseable {
  /**
   * Sends a step and waits for its response.
   *
   * @throws CommandException if the step has failed, or the director does not respond
   */
  <T> T request(Step step, Class<T> responseType);

  @Override
  void close();
}
