package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The {@link RolloutAgentSession}s of one rollout, one for each director's {@link RolloutAgent}. A
 * session is opened on first use, and the message of a failed request is prefixed with the
 * director's name. Closing the sessions releases the directors' locks and reverts unconfirmed
 * configurations. Only the command's main thread uses this class.
 */
public final class RolloutSessionPool implements AutoCloseable {
  private final Function<Member, RolloutAgentSession> connect;
  private final Map<Member, RolloutAgentSession> sessions = new LinkedHashMap<>();

  public RolloutSessionPool(Function<Member, RolloutAgentSession> connect) {
    this.connect = connect;
  }

  /**
   * Starts connecting to all given directors, so that the timeouts of unreachable directors run
   * concurrently. No director is locked yet.
   */
  public void connectAll(List<Member> members) {
    for (Member member : members) {
      try {
        sessions.computeIfAbsent(member, connect);
      } catch (CommandException _) {
        // The first request tries again, and reports the failure with the director's name.
      }
    }
  }

  <T> T request(Member member, Step step, Class<T> responseType) {
    try {
      return sessions.computeIfAbsent(member, connect).request(step, responseType);
    } catch (CommandException e) {
      throw new CommandException(e.exitCode(), member.name() + ": " + e.getMessage());
    }
  }

  /** Returns a director's accepted revisions, newest first. */
  List<StoredRevision> readHistory(Member member) {
    return request(member, Step.Plain.READ_HISTORY, StoredRevision.History.class).revisions();
  }

  /** Locks a director that will not be changed, and returns its state. */
  public Step.State openReadOnly(Member member) {
    return open(member, Step.Plain.LOOK);
  }

  /** Locks a director for a change, and returns its state. */
  Step.State openForChange(Member member) {
    return open(member, Step.Plain.OPEN);
  }

  private Step.State open(Member member, Step step) {
    Step.State state = request(member, step, Step.State.class);
    if (state.trust() == null) {
      throw CommandException.failed(member.name() + ": " + RolloutProtocolCodec.TOO_OLD);
    }
    return state;
  }

  @Override
  public void close() {
    sessions.values().forEach(RolloutAgentSession::close);
  }
}
