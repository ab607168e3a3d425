package dev.sluice.director.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.port.Moment;
import org.jspecify.annotations.Nullable;

/** When the permission to move one address is probed, and what that has shown. */
final class Probes {
  /** A token may expire or be revoked at any time, and each probe costs a call. */
  private static final long PERIOD_NANOS = 600 * Moment.SECOND;

  private long dueAt = Long.MIN_VALUE;
  private boolean passed;

  /** Why a move has failed; null: none has, or the fault is over. */
  private @Nullable Refused failedMove;

  /** From when a probe that passes outweighs that failure. It may be blind to the fault. */
  private long trustedAt;

  private int failedTerms;

  /** {@code scarce}: the rate limit is down to its reserve, which a routine probe leaves alone. */
  boolean isDue(boolean scarce, long now) {
    return now >= dueAt && !(scarce && passed && failedMove == null && dueAt != Long.MIN_VALUE);
  }

  /** Probes again at the next opportunity. */
  void repeat() {
    dueAt = Long.MIN_VALUE;
  }

  void onPassed(long now) {
    passed = true;
    failedMove = now >= trustedAt ? null : failedMove;
    dueAt = Math.min(now + PERIOD_NANOS, failedMove == null ? Moment.NEVER : trustedAt);
  }

  void onRefused(ProviderCall call, Refused refused, long retryAt) {
    boolean denied = refused.reason() == Reason.DENIED;
    if (call == ProviderCall.CHECK) {
      passed = false;
      dueAt = retryAt;
    } else if (call == ProviderCall.READ && denied) {
      // The next token may be read-only.
      passed = false;
      repeat();
    }
    if (call != ProviderCall.TAKE
        && failedMove != null
        && failedMove.reason() == refused.reason()) {
      // Probes see this fault, so they will see its end.
      trustedAt = Long.MIN_VALUE;
      dueAt = Math.min(dueAt, retryAt);
    }
  }

  /** A term as MASTER has ended without the address. */
  void onFailedTerm(Refused why, FloatingAddress settings, long now) {
    failedMove = why;
    long pause =
        Math.min(settings.interval().toNanos() << Math.min(failedTerms++, 10), PERIOD_NANOS);
    trustedAt =
        why.reason() == Reason.DENIED && !settings.provider().hasDryRun()
            ? Moment.NEVER
            : now + pause;
    repeat();
  }

  /** After a reload, the next probe decides. */
  void onReload() {
    trustedAt = Long.MIN_VALUE;
    repeat();
  }

  /** A move does not prove all that a probe does, such as that AWS delivers the packets. */
  void onMoved() {
    failedMove = null;
    failedTerms = 0;
    if (!passed) {
      repeat();
    }
  }

  boolean hasPassed() {
    return passed;
  }

  @Nullable Refused failedMove() {
    return failedMove;
  }
}
