package dev.sluice.director.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The floating addresses of instances that move together, at one moment. */
public final class GroupAddresses {
  private final List<AddressLoop> loops;
  private final long now;

  GroupAddresses(List<AddressLoop> loops, long now) {
    this.loops = loops;
    this.now = now;
  }

  /** Why this director must not take them from a master, as a sentence part; null: it may. */
  public @Nullable String obstacle() {
    Diagnosis fault = fault();
    return fault != null
        ? fault.fact()
        : toMove()
            .filter(loop -> !loop.probes.hasPassed())
            .map(loop -> "the permission to move " + name(loop) + " is not confirmed yet")
            .findFirst()
            .orElse(null);
  }

  /** The obstacle, if it is a failure. */
  public @Nullable Diagnosis fault() {
    return toMove()
        .flatMap(loop ->
            Stream.of(
                    loop.offers.cause(),
                    loop.failures.lasting(ProviderCall.READ),
                    loop.failures.lasting(ProviderCall.CHECK),
                    loop.probes.failedMove())
                .filter(Objects::nonNull)
                .map(why ->
                    new Diagnosis(
                        "this director cannot move %s (%s)".formatted(name(loop), why.message()),
                        Troubles.remedy(why))))
        .findFirst()
        .orElse(null);
  }

  private Stream<AddressLoop> toMove() {
    return loops.stream()
        .filter(loop -> !(loop.isHere() && isReadable(loop)) && !isUnknownToAccount(loop));
  }

  private static boolean isReadable(AddressLoop loop) {
    return loop.holder() != null && loop.failures.lasting(ProviderCall.READ) == null;
  }

  /** A deleted address is no better off at another director, and must not pin the others. */
  private boolean isUnknownToAccount(AddressLoop loop) {
    Refused read = loop.failures.last(ProviderCall.READ);
    FloatingAddress its = loop.settings();
    return read != null
        && read.reason() == Reason.DENIED
        && loops.stream()
            .filter(GroupAddresses::isReadable)
            .map(AddressLoop::settings)
            .anyMatch(other ->
                other.provider() == its.provider() && other.account().equals(its.account()));
  }

  /** The obstacle of a peer, by the problems that it reports; null: it reports none. */
  public @Nullable String obstacleAt(Peer peer) {
    if (loops.isEmpty() || peer.summary() == null || peer.summary().report() == null) {
      return null;
    }
    return peer.summary().report().problems().stream()
        .filter(line -> line.code().equals(ProblemCode.FLOATING_API_FAILED.word()))
        // A line that stands for several problems names only the first.
        .filter(line ->
            line.count() > 1
                || loops.stream()
                    .anyMatch(
                        loop -> Addresses.text(loop.settings().address()).equals(line.subjectId())))
        .map(line -> peer.label() + " reports " + line.summary())
        .findFirst()
        .orElse(null);
  }

  /**
   * Whether this master should offer its role. Not while the rate limit lets them in one by one.
   */
  public boolean isOfferDue() {
    return toMove()
        .anyMatch(loop -> {
          Refused why = loop.failures.lasting(ProviderCall.TAKE);
          return why != null
              && loop.offers.isDue(loop, now)
              && (why.reason() == Reason.DENIED
                  || loops.stream().noneMatch(one -> one.offers.isSurelyHere(one)));
        });
  }

  /** Whether that offer is a guess: the provider has named no other holder. */
  public boolean isOfferAGuess() {
    return isOfferDue() && loops.stream().allMatch(AddressLoop::mayBeHere);
  }

  /** This master offers its role. */
  public void onOffered() {
    loops.forEach(loop -> loop.offers.onOffered(loop, now));
  }

  /** Whether a master has to hand them over before it stops. A move here may be under way. */
  public boolean delayStop() {
    return loops.stream()
        .anyMatch(loop ->
            !loop.settings().switchoverWait().isZero()
                && (loop.mayBeHere() || loop.failures.last(ProviderCall.TAKE) == null));
  }

  /** Those of the instances' addresses that have to stay after leaving MASTER. */
  public Stream<InetAddress> kept(Stream<InetAddress> virtual) {
    // All go together: one may be the local address of full NAT for the others.
    return loops.stream().anyMatch(loop -> loop.isNeeded(now))
        ? virtual.filter(vip -> loops.stream().anyMatch(loop -> delivers(loop.settings(), vip)))
        : Stream.empty();
  }

  private static boolean delivers(FloatingAddress block, InetAddress vip) {
    if (block.provider() == ProviderKind.HETZNER
        && block.address() instanceof Inet6Address
        && vip instanceof Inet6Address) {
      return Arrays.equals(block.address().getAddress(), 0, 8, vip.getAddress(), 0, 8); // a /64
    }
    return vip.equals(block.address()) || vip.equals(block.access().privateAddress());
  }

  private static String name(AddressLoop loop) {
    return "floating_address " + Addresses.text(loop.settings().address());
  }
}
