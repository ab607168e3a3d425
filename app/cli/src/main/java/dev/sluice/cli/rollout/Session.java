package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Step;

/** The connection to the agent on one director. Its end unlocks the director and ends a trial. */
interface Session extends AutoCloseable {
  /**
   * Has a step carried out.
   *
   * @throws CommandException the step has failed, or the director does not answer
   */
  <T> T ask(Step step, Class<T> answer);

  @Override
  void close();
}
