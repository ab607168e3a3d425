package dev.sluice.api.request;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import org.jspecify.annotations.Nullable;

/** The daemon's one entrance for questions and orders, whatever transport carries them. */
@FunctionalInterface
public interface DaemonApi {
  /**
   * Answers a request; where that cannot be, with a {@link Failure}. Any thread may ask.
   *
   * @param network the namespace that the daemon must be in, by the kernel's word; null: any
   */
  Answer answer(Request request, @Nullable String network);

  /** Answers without waiting for the peers, so the cluster's rates may be incomplete. */
  default Answer answerAlone(Request request, @Nullable String network) {
    return answer(request, network);
  }
}
