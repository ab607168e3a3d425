package dev.sluice.director.floating;

import dev.sluice.announce.provider.ProviderAnswer.Holder;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.port.Moment;
import dev.sluice.linux.Diagnosis;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/** What needs a human at one floating address. */
final class Troubles {
  /** Most providers move an address within a few seconds. */
  private static final long SLOW_SECONDS = 15;

  /** A trouble is the same while its kind is, though its text counts seconds. */
  enum Kind {
    READ,
    TAKE,
    CHECK,
    SLOW,
    MISPLACED,
    STRANGER,
    CONTESTED;

    ProblemCode code() {
      return switch (this) {
        case READ, TAKE, CHECK -> ProblemCode.FLOATING_API_FAILED;
        case SLOW, MISPLACED -> ProblemCode.FLOATING_NOT_MOVED;
        case STRANGER, CONTESTED -> ProblemCode.FLOATING_CONTESTED;
      };
    }
  }

  private Troubles() {}

  static Map<Kind, Diagnosis> of(AddressLoop loop, long now) {
    Map<Kind, Diagnosis> all = new EnumMap<>(Kind.class);
    failure(loop, ProviderCall.READ, "cannot ask the provider which machine holds it")
        .ifPresent(text -> all.put(Kind.READ, text));
    failure(loop, ProviderCall.TAKE, "cannot take it").ifPresent(text -> all.put(Kind.TAKE, text));
    if (all.isEmpty()) {
      failure(loop, ProviderCall.CHECK, "could not take it in a failover")
          .ifPresent(text -> all.put(Kind.CHECK, text));
    }
    Refused failed = loop.probes.failedMove();
    if (all.isEmpty() && failed != null) {
      all.put(
          Kind.TAKE,
          new Diagnosis(
              "could not take it as MASTER, and released the VIPs: " + failed.message(),
              remedy(failed)));
    }
    long since = loop.unconfirmedSince();
    long seconds = since == Moment.NEVER ? 0 : (now - since) / Moment.SECOND;
    Refused move = loop.failures.last(ProviderCall.TAKE);
    boolean denied =
        since != Moment.NEVER
            && move != null
            && move.reason() == Reason.DENIED
            && loop.role() == AddressLoop.Role.MASTER
            && !loop.mayBeHere();
    if (seconds >= SLOW_SECONDS || denied) {
      all.put(Kind.SLOW, late(loop, seconds));
    } else if (since == Moment.NEVER && isMisplaced(loop, now)) {
      all.put(
          Kind.MISPLACED,
          new Diagnosis(
              "the master has not taken it; " + whereabouts(loop),
              "run 'sluice status' on the master"
                  + (loop.isHere()
                      ? ", and check that it has the block and another server_id"
                      : "")));
    }
    FloatingAddress settings = loop.settings();
    Holder read = loop.holder();
    if (read != null
        && read.holder() != null
        && !loop.isHere()
        && !settings.peerIds().isEmpty()
        && !settings.peerIds().contains(read.holder())) {
      all.put(
          Kind.STRANGER,
          new Diagnosis(
              read.holder() + " holds it, which is neither this director nor a peer_id",
              "find out what assigned it there, or add the peer_id"));
    }
    if (loop.losses.count() > 0) {
      all.put(Kind.CONTESTED, contested(loop.losses));
    }
    return all;
  }

  private static Optional<Diagnosis> failure(AddressLoop loop, ProviderCall call, String what) {
    return Optional.ofNullable(loop.failures.lasting(call))
        .map(refused -> new Diagnosis(what + ": " + refused.message(), remedy(refused)));
  }

  static String remedy(Refused refused) {
    return switch (refused.reason()) {
      case DENIED ->
          "correct the credentials or the block, and run 'sluice reload' to retry at once";
      case RATE_LIMITED -> "find what else uses up the provider's rate limit, or raise interval";
      case BUSY, UNAVAILABLE ->
          "check the provider's status and the route to its API; sluice keeps trying";
    };
  }

  /** Says that the provider has not followed VRRP. */
  static Diagnosis late(AddressLoop loop, long seconds) {
    Refused last = loop.failures.last(ProviderCall.TAKE);
    boolean leaves = loop.role() == AddressLoop.Role.OTHER;
    String fact =
        "the provider has not confirmed its move to %s after %d s; %s%s"
            .formatted(
                leaves ? "the new master" : "this master",
                seconds,
                whereabouts(loop),
                leaves && loop.mayBeHere()
                    ? ", so this director still serves it"
                    : leaves || last == null ? "" : " (" + last.message() + ")");
    return new Diagnosis(
        fact,
        leaves
            ? "run 'sluice status' on the master; if it shows the address as HERE, compare server_id"
            : last == null ? "" : remedy(last));
  }

  private static boolean isMisplaced(AddressLoop loop, long now) {
    Holder read = loop.holder();
    Moment since = loop.holderSince();
    // The master sees an address go only at its next look.
    long patience = loop.settings().interval().toNanos() + SLOW_SECONDS * Moment.SECOND;
    return loop.role() == AddressLoop.Role.OTHER
        && read != null
        && since != null
        && (read.holder() == null || loop.isHere())
        && now - since.nanos() >= patience;
  }

  private static String whereabouts(AddressLoop loop) {
    Holder read = loop.holder();
    if (read == null) {
      return "its holder is unknown";
    }
    return read.holder() == null
        ? "it was last seen unassigned"
        : loop.isHere()
            ? "it was last seen at this director"
            : "it was last seen at " + read.holder();
  }

  private static Diagnosis contested(Losses losses) {
    String other = losses.lastTo();
    String what =
        other == null ? "it was unassigned from this master" : other + " took it from this master";
    return new Diagnosis(
        what
            + (losses.count() == 1
                ? " within the last 10 min"
                : " " + losses.count() + " times, so sluice waits before it takes it back"),
        (other == null
                ? "find"
                : "if that is a director, both are MASTER, so check why adverts do not arrive; otherwise find")
            + " the person or program that moves the address");
  }
}
