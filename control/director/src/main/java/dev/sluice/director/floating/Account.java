package dev.sluice.director.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.director.port.Moment;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Schedules the calls of the addresses that share a rate limit. */
record Account(List<AddressLoop> loops) {
  /** Begins the calls that are due. Reads begin together, so that one request answers them all. */
  void reconcile(LongSupplier numbers, long now) {
    if (now < nextDeadline()) {
      return;
    }
    List<AddressLoop> admitted = admitted();
    Set<ProviderKind> listed =
        admitted.stream()
            .filter(loop -> loop.nextCall() == ProviderCall.READ && now >= loop.nextDeadline())
            .map(loop -> loop.settings().provider())
            .collect(Collectors.toSet());
    for (AddressLoop loop : admitted) {
      if (now >= loop.nextDeadline()
          || (loop.nextCall() == ProviderCall.READ
              && listed.contains(loop.settings().provider()))) {
        loop.call(numbers);
      }
    }
  }

  /** A pause that the provider has asked for applies to all. */
  long nextDeadline() {
    long due = Moment.NEVER;
    for (AddressLoop loop : admitted()) {
      due = Math.min(due, loop.nextDeadline());
    }
    for (AddressLoop loop : loops) {
      due = Math.max(due, loop.failures.pausedUntil());
    }
    return due;
  }

  /** While a move waits for the rate limit, only addresses that have yet to move may call. */
  private List<AddressLoop> admitted() {
    return loops.stream().anyMatch(Account::isThrottled)
        ? loops.stream()
            .filter(loop ->
                loop.nextCall() == ProviderCall.TAKE
                    || (loop.role() == AddressLoop.Role.MASTER && loop.isInDoubt()))
            .toList()
        : loops;
  }

  private static boolean isThrottled(AddressLoop loop) {
    Refused last = loop.failures.last(ProviderCall.TAKE);
    // Also during its next attempt.
    return loop.role() == AddressLoop.Role.MASTER
        && loop.nextCall() != ProviderCall.READ
        && last != null
        && last.reason() == Reason.RATE_LIMITED;
  }
}
